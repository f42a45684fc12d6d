using System.Diagnostics;
using System.Text;

namespace K8sConsul.Cli.Tests.Transcripts;

internal sealed record RunResult(string Output, string Error, int ExitCode);

/// <summary>Runs one invocation with either program.</summary>
internal static class Runs
{
    public static string OurProgram => TestedProgram.Find();

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    /// <summary>On a thread of its own: a command blocks until its agent answers, and the agent is often a task of the same pool.</summary>
    public static Task<RunResult> OursAsync(ProgramRun invocation, Normaliser words, string address)
    {
        return Task.Factory.StartNew(
            () => Ours(invocation, words, address), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private static RunResult Ours(ProgramRun invocation, Normaliser words, string address)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["CONSUL_HTTP_ADDR"] = address };
        foreach (string variable in invocation.Variables)
        {
            int equals = variable.IndexOf('=');
            environment[variable[..equals]] = words.Restore(variable[(equals + 1)..]);
        }

        using var output = new MemoryStream();
        using var error = new MemoryStream();
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(invocation.Input ?? string.Empty));

        // A restore prints a warning if the agent does not tell within two seconds that its ACLs are disabled.
        TimeProvider time = invocation.Arguments is ["snapshot", "restore", ..] ? PatientTime.Instance : TimeProvider.System;
        var terminal = new Terminal(output, error, () => input, environment.GetValueOrDefault, time);
        int code = CommandLine.Run([.. invocation.Arguments.Select(words.Restore)], terminal);
        string errors = WithFlagList(Encoding.UTF8.GetString(error.ToArray()), invocation, terminal);
        return Normalise(invocation, words, Encoding.UTF8.GetString(output.ToArray()), errors, code);
    }

    /// <summary>The real program lists all flags after a wrong one. Our list is inserted there, to compare their names and defaults.</summary>
    private static string WithFlagList(string errors, ProgramRun invocation, Terminal terminal)
    {
        if (!errors.EndsWith(" -h\" to list the options.\n", StringComparison.Ordinal))
        {
            return errors;
        }

        Command command = CommandTable.Create(Invocation.Parse(invocation.Arguments).Command, terminal)!;
        return errors.Insert(errors.IndexOf('\n') + 1, command.FlagList);
    }

    public static async Task<RunResult> RealAsync(ProgramRun invocation, Normaliser words, string address)
    {
        var start = new ProcessStartInfo(RealConsulProgram.Locate(), invocation.Arguments.Select(words.Restore))
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            StandardErrorEncoding = Encoding.UTF8,
        };
        start.Environment["CONSUL_HTTP_ADDR"] = address;
        foreach (string variable in invocation.Variables)
        {
            int equals = variable.IndexOf('=');
            start.Environment[variable[..equals]] = words.Restore(variable[(equals + 1)..]);
        }

        using var limit = new CancellationTokenSource(_timeout);
        using Process process = Process.Start(start)!;
        Task<string> output = process.StandardOutput.ReadToEndAsync(limit.Token);
        Task<string> error = process.StandardError.ReadToEndAsync(limit.Token);
        await process.StandardInput.WriteAsync(invocation.Input ?? string.Empty);
        process.StandardInput.Close();
        await process.WaitForExitAsync(limit.Token);
        return Normalise(invocation, words, await output, await error, process.ExitCode);
    }

    private static RunResult Normalise(ProgramRun invocation, Normaliser words, string output, string error, int code)
    {
        return new RunResult(Of(output), Of(error), code);

        string Of(string text) => HelpSkeleton.Of(words.Apply(LaterOutput.Remove(text)), string.Join(' ', invocation.Arguments));
    }
}
