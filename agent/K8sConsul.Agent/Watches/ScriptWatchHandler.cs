using System.Globalization;
using K8sConsul.Agent.Checks;
using K8sConsul.Logging;
using K8sConsul.Outcomes;
using K8sConsul.Posix;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Watches;

/// <summary>Runs a program that reads the answer; its index is in the variable CONSUL_INDEX. The end of the output goes to the log.</summary>
/// <param name="start">Fails if the program cannot be started. How the program ends is its own affair.</param>
internal sealed partial class ScriptWatchHandler(IReadOnlyList<string> arguments, Job start, ILogger logger) : IWatchHandler
{
    private const int OutputBytesMax = 4 * 1024;

    private readonly string _shown = $"[{string.Join(", ", arguments.Select(static word => word.Contains(' ', StringComparison.Ordinal) ? $"\"{word}\"" : word))}]";

    public async Task<bool> TellAsync(ulong index, ReadOnlyMemory<byte> json, CancellationToken stop)
    {
        using var input = new InputPipe();
        using var output = new OutputPipe();
        SpawnedProgram program;
        try
        {
            program = await SpawnedProgram.StartAsync(new SpawnRequest(arguments)
            {
                Environment = SpawnRequest.OwnEnvironmentWith("CONSUL_INDEX", index.ToString(CultureInfo.InvariantCulture)),
                Input = input.ReadingEnd,
                Output = output.WritingEnd,
            }).ConfigureAwait(false);
        }
        catch (SpawnException failure)
        {
            LogFailed(_shown, failure.Message);
            start.Failed(failure.Message);
            return false;
        }

        start.Succeeded();
        input.CloseReadingEnd();
        output.CloseWritingEnd();

        // A program that outlives the agent is left alone: it may be what restarts it.
        Task writing = input.WriteAsync(json);
        var tail = new TailBuffer(OutputBytesMax);
        await tail.FillAsync(output.Reader, stop).ConfigureAwait(false);
        ExitStatus status = await program.Ended.WaitAsync(stop).ConfigureAwait(false);
        await writing.WaitAsync(stop).ConfigureAwait(false);
        if (!status.IsSuccess)
        {
            LogFailed(_shown, status.ToString());
        }

        LogOutput(_shown, tail.Describe());
        return status.IsSuccess;
    }

    [LoggerMessage(LogEvents.WatchScriptFailed, LogLevel.Error, "Failed to run watch handler: watch_handler={Handler} error=\"{Error}\"")]
    private partial void LogFailed(string handler, string error);

    [LoggerMessage(6401, LogLevel.Debug, "watch handler output: watch_handler={Handler} output=\"{Output}\"")]
    private partial void LogOutput(string handler, string output);
}
