using System.Diagnostics;
using System.Text.RegularExpressions;

namespace K8sConsul.Testing;

/// <summary>What a command printed and ended with.</summary>
public sealed record ShellResult(int ExitCode, string Output, string Error)
{
    /// <summary>Whether the command succeeded, and its output matches a regular expression.</summary>
    public bool Prints(string pattern) => ExitCode == 0 && Regex.IsMatch(Output, pattern);

    /// <summary>Whether the command succeeded, and its output does not match. A command that failed proves no absence.</summary>
    public bool Lacks(string pattern) => ExitCode == 0 && !Regex.IsMatch(Output, pattern);
}

/// <summary>A terminal: a folder of its own, <c>consul</c> on the PATH, nothing of the caller's Consul environment.</summary>
public sealed class Shell : IDisposable
{
    /// <summary>No command of a tutorial takes longer; one that hangs is ended and reported.</summary>
    private static readonly TimeSpan _longestCommand = TimeSpan.FromMinutes(5);

    private readonly string _programs;
    private readonly Dictionary<string, string> _variables;

    /// <param name="consul">The program that <c>consul</c> is here.</param>
    public Shell(string consul, Dictionary<string, string>? variables = null)
    {
        _variables = variables ?? [];
        Directory = System.IO.Directory.CreateTempSubdirectory("k8sconsul-shell-").FullName;
        _programs = System.IO.Directory.CreateTempSubdirectory("k8sconsul-bin-").FullName;
        Provide("consul", consul);
    }

    public string Directory { get; }

    public void Provide(string name, string program) => File.CreateSymbolicLink(Path.Combine(_programs, name), program);

    public async Task<ShellResult> RunAsync(string command, params (string Name, string Value)[] variables)
    {
        using Process process = Start(command, variables);
        process.StandardInput.Close();
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task<string> error = process.StandardError.ReadToEndAsync();
        using var tooLong = new CancellationTokenSource(_longestCommand);
        try
        {
            await process.WaitForExitAsync(tooLong.Token);
        }
        catch (OperationCanceledException late)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"not done after {_longestCommand.TotalSeconds:0} s: {command}\n{await output}{await error}", late);
        }

        return new ShellResult(process.ExitCode, await output, await error);
    }

    /// <summary>Like <see cref="RunAsync"/>, but fails if any command of a sequence or a pipeline fails, not only the last one.</summary>
    /// <remarks>
    /// Debian 12's <c>sh</c> has no pipefail. <c>+B</c> keeps bash from expanding the braces of a JSONPath. Bash still ignores a failure in
    /// a <c>$(…)</c> that is an argument, and to the left of an <c>&amp;&amp;</c> that is not on the last line.
    /// </remarks>
    public Task<ShellResult> RunStrictAsync(string command) =>
        RunAsync($"exec bash +B -e -o pipefail -c '{command.Replace("'", @"'\''", StringComparison.Ordinal)}'");

    /// <summary>For commands that run until something happens. The caller ends what it starts.</summary>
    public Process Start(string command, params (string Name, string Value)[] variables)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", command])
        {
            WorkingDirectory = Directory,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        Isolation.RestoreForLaterTier(start);
        start.Environment["PATH"] = _programs + Path.PathSeparator + Testbed.SearchPath;
        start.Environment["LC_ALL"] = "C";
        foreach ((string name, string value) in _variables.Select(pair => (pair.Key, pair.Value)).Concat(variables))
        {
            start.Environment[name] = value;
        }

        return Process.Start(start) ?? throw new InvalidOperationException("cannot start /bin/sh");
    }

    public void Dispose()
    {
        System.IO.Directory.Delete(Directory, recursive: true);
        System.IO.Directory.Delete(_programs, recursive: true);
    }
}
