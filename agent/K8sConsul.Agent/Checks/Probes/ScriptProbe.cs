using K8sConsul.State.Records;
using K8sConsul.Posix;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Checks.Probes;

/// <summary>Runs a program on this machine. A run that takes too long is killed with its children.</summary>
public sealed class ScriptProbe(TimeProvider time) : IProbe
{
    /// <summary>What a killed program's children outside its group may still hold the output open for; then it is closed.</summary>
    private static readonly TimeSpan DrainLimit = TimeSpan.FromSeconds(1);

    public async Task<CheckResult> RunAsync(CheckDefinitionRecord check, int outputMax, CancellationToken stop)
    {
        TailBuffer tail = new(outputMax);
        SpawnedProcess process;
        try
        {
            process = SpawnedProcess.Start(check.ScriptArgs);
        }
        catch (SpawnException e)
        {
            return CheckResult.Critical(e.Message);
        }

        await using (process.ConfigureAwait(false))
        {
            TimeSpan timeout = ProbeTimeout.Of(check, ProbeTimeout.Script);
            using var limit = new Deadline(timeout, time, stop);
            try
            {
                // Both, as in Go: a program whose children still write has not ended for us.
                await tail.FillAsync(process.Output, limit.Token).ConfigureAwait(false);
                int exitCode = await process.WaitAsync(limit.Token).ConfigureAwait(false);
                return ProgramResult.Ended(exitCode, tail);
            }
            catch (OperationCanceledException) when (!stop.IsCancellationRequested)
            {
                process.KillGroup();
                await DrainAsync(process.Output, tail, stop).ConfigureAwait(false);
                return ProgramResult.TimedOut(timeout, tail);
            }
        }
    }

    private async Task DrainAsync(Stream output, TailBuffer tail, CancellationToken stop)
    {
        using var limit = new Deadline(DrainLimit, time, stop);
        try
        {
            await tail.FillAsync(output, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            // A child has left the group and keeps the pipe: it is not ours to kill, and not ours to wait for.
        }
    }
}
