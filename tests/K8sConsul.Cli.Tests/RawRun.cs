using System.Text;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests;

/// <summary>Runs a command in this process and returns its output unchanged, where <see cref="Runs"/> would remove the hints.</summary>
internal static class RawRun
{
    /// <param name="address">Of the agent.</param>
    /// <param name="line">The arguments, separated by spaces.</param>
    /// <param name="variables">More environment variables.</param>
    public static Task<RunResult> OfAsync(string address, string line, params (string Name, string Value)[] variables) =>
        RunAsync(address, line, isTerminal: false, PatientTime.Instance, variables);

    /// <summary>For a command that pauses between its attempts. The other methods would stretch each pause to a minute.</summary>
    public static Task<RunResult> WithPausesAsync(string address, string line, params (string Name, string Value)[] variables) =>
        RunAsync(address, line, isTerminal: false, PatientTime.ForLongDeadlines, variables);

    public static Task<RunResult> OnTerminalAsync(string address, string line, params (string Name, string Value)[] variables) =>
        RunAsync(address, line, isTerminal: true, PatientTime.Instance, variables);

    private static async Task<RunResult> RunAsync(
        string address, string line, bool isTerminal, TimeProvider time, (string Name, string Value)[] variables)
    {
        Dictionary<string, string> environment = variables.ToDictionary(StringComparer.Ordinal);
        environment["CONSUL_HTTP_ADDR"] = address;
        using var output = new MemoryStream();
        using var error = new MemoryStream();
        var terminal = new Terminal(output, error, () => Stream.Null, environment.GetValueOrDefault, time)
        {
            IsOutputTerminal = () => isTerminal,
        };
        string[] arguments = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        int code = await Task.Factory.StartNew(
            () => CommandLine.Run(arguments, terminal), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return new RunResult(Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()), code);
    }
}
