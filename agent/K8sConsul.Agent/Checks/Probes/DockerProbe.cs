using System.Runtime.CompilerServices;
using K8sConsul.Agent.Local;
using K8sConsul.State.Records;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Checks.Probes;

/// <summary>
/// Runs a program in a container through Docker's API. As in Consul the result has what it writes to its standard output, but not
/// its errors. The API cannot end a program: one that takes too long goes on in its container, and no other is started beside it.
/// </summary>
/// <param name="host">The value of <c>DOCKER_HOST</c>; null or empty: the engine's usual socket.</param>
/// <param name="time">For the time limit.</param>
public sealed class DockerProbe(string? host, TimeProvider time) : IProbe, IDisposable
{
    private static readonly ExponentialBackoff PollBackoff = new(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(1));

    private readonly DockerExecApi? _docker = DockerHost.Parse(host) is { } found ? new DockerExecApi(found) : null;

    // Runs that took too long, by the definition that the scheduler gives again at the next run. They go with their checks.
    private readonly ConditionalWeakTable<CheckDefinitionRecord, string> _overdue = [];

    public async Task<CheckResult> RunAsync(CheckDefinitionRecord check, int outputMax, CancellationToken stop)
    {
        if (_docker is null)
        {
            return CheckResult.Critical($"unable to parse docker host `{Passwords.Hide(host!)}`");
        }

        TailBuffer output = new(outputMax);
        TimeSpan timeout = ProbeTimeout.Of(check, ProbeTimeout.Script);
        using var limit = new Deadline(timeout, time, stop);
        string? run = null;
        try
        {
            if (_overdue.TryGetValue(check, out string? earlier))
            {
                if (await GoesOnAsync(_docker, check.DockerContainerId, earlier, limit.Token).ConfigureAwait(false))
                {
                    return CheckResult.Critical("The program of an earlier run, which timed out, has not ended");
                }

                _overdue.Remove(check);
            }

            run = await _docker.CreateAsync(check.DockerContainerId, check.ScriptArgs, limit.Token).ConfigureAwait(false);
            await _docker.StartAsync(check.DockerContainerId, run, output, limit.Token).ConfigureAwait(false);
            return ProgramResult.Ended(await ExitCodeAsync(_docker, check.DockerContainerId, run, limit.Token).ConfigureAwait(false), output);
        }
        catch (DockerExecException e)
        {
            return CheckResult.Critical(CheckOutput.Cut(e.Message, outputMax));
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            if (run is not null)
            {
                _overdue.AddOrUpdate(check, run);
            }

            return ProgramResult.TimedOut(timeout, output);
        }
    }

    public void Dispose() => _docker?.Dispose();

    private static async Task<bool> GoesOnAsync(DockerExecApi docker, string container, string run, CancellationToken stop)
    {
        try
        {
            return await docker.ExitCodeAsync(container, run, stop).ConfigureAwait(false) is null;
        }
        catch (DockerExecException)
        {
            // The engine has forgotten the run, or has not started it. If it is away the new run tells.
            return false;
        }
    }

    /// <summary>The output may end before the program does, and the engine learns of the end a little later still.</summary>
    private async Task<int> ExitCodeAsync(DockerExecApi docker, string container, string run, CancellationToken stop)
    {
        int polls = 0;
        while (true)
        {
            if (await docker.ExitCodeAsync(container, run, stop).ConfigureAwait(false) is { } exitCode)
            {
                return exitCode;
            }

            await Task.Delay(PollBackoff.Pause(polls++), time, stop).ConfigureAwait(false);
        }
    }
}
