using System.Diagnostics;
using System.Text;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Tests.Locks;

/// <summary>A running <c>consul lock</c> of either program. Its child prints a line when it has the lock, and ends when our side of its input does.</summary>
internal sealed class LockRun : IDisposable
{
    /// <summary>A child that holds the lock until <see cref="EndAsync"/>.</summary>
    public const string Holding = "echo held; cat";

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    private readonly Process _process;
    private readonly Task<string> _error;

    private LockRun(Process process)
    {
        _process = process;
        _error = process.StandardError.ReadToEndAsync();
    }

    public static LockRun Start(string program, string agent, params string[] arguments)
    {
        // Without a controlling terminal, also when the tests run in one.
        var start = new ProcessStartInfo("setsid", [program, "lock", .. arguments])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["CONSUL_HTTP_ADDR"] = agent;
        start.Environment["SHELL"] = "/bin/sh";
        return new LockRun(Process.Start(start)!);
    }

    /// <summary>Until the program, or its child, has printed that line.</summary>
    public async Task AwaitLineAsync(string wanted)
    {
        var seen = new StringBuilder();
        while (await _process.StandardOutput.ReadLineAsync().WaitAsync(_timeout) is { } line)
        {
            if (line == wanted)
            {
                return;
            }

            seen.Append(line).Append('\n');
        }

        Assert.Fail($"it ended without the line \"{wanted}\":\n{seen}{await _error}");
    }

    public void Signal(int signal)
    {
        Assert.True(Programs.Signal(_process.Id, signal, toGroup: false));
    }

    /// <summary>Ends the child's input, and waits for the program.</summary>
    /// <returns>What it has printed since the last line that was waited for, its errors, and its exit code.</returns>
    public async Task<(string Output, string Error, int Code)> EndAsync()
    {
        _process.StandardInput.Close();
        string output = await _process.StandardOutput.ReadToEndAsync().WaitAsync(_timeout);
        await _process.WaitForExitAsync().WaitAsync(_timeout);
        return (output, await _error, _process.ExitCode);
    }

    public void Dispose()
    {
        if (!_process.HasExited)
        {
            _process.Kill(entireProcessTree: true);
        }

        _process.Dispose();
    }
}
