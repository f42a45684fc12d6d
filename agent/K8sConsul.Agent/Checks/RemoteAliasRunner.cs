using K8sConsul.Clustering.Sync;
using K8sConsul.State.Records;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Checks;

/// <summary>The checks of another node, as an alias needs them: the seam to the servers.</summary>
public interface IRemoteNodeHealth
{
    /// <summary>
    /// <c>Health.NodeChecks</c> and whether the node and its service exist, blocking (stale allowed, for some seconds at most) until the
    /// index passes <paramref name="minIndex"/>.
    /// </summary>
    /// <exception cref="RemoteHealthException">The servers cannot be asked, or refuse.</exception>
    ValueTask<RemoteNodeHealth> ReadAsync(string node, string serviceId, string token, ulong minIndex, CancellationToken stop);
}

/// <summary>Asking for another node's health failed; the message is the server's.</summary>
public sealed class RemoteHealthException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>Checks of the service and of the node itself.</summary>
public sealed record RemoteNodeHealth(ulong Index, IReadOnlyList<WatchedCheck> Checks, bool ServiceExists, bool NodeExists = true);

/// <summary>Follows an alias of a service on another node.</summary>
public interface IRemoteAliasRunner
{
    /// <summary>Reports each state until <paramref name="stop"/> is cancelled.</summary>
    Task WatchAsync(CheckDefinitionRecord alias, string token, Action<CheckResult> report, CancellationToken stop);
}

/// <summary>Blocking queries to the servers, with growing pauses while they fail.</summary>
public sealed class RemoteAliasRunner(IRemoteNodeHealth health, TimeProvider time) : IRemoteAliasRunner
{
    /// <summary>The first failures are not shown: a change of leader is not a failure of the service.</summary>
    private const int SilentFailures = 3;

    private static readonly ExponentialBackoff Pauses = new(First: TimeSpan.FromSeconds(3), Longest: TimeSpan.FromMinutes(1));

    public async Task WatchAsync(CheckDefinitionRecord alias, string token, Action<CheckResult> report, CancellationToken stop)
    {
        ulong index = 0;
        int failures = 0;
        while (true)
        {
            TimeSpan pause;
            try
            {
                RemoteNodeHealth answer = await health.ReadAsync(alias.AliasNode, alias.AliasService, token, index, stop).ConfigureAwait(false);
                failures = 0;

                // An index that went back belongs to a restored catalog: begin anew.
                index = answer.Index < index ? 0 : answer.Index;
                report(Evaluate(alias, answer));
                continue;
            }
            catch (RemoteHealthException e)
            {
                failures++;
                index = 0;
                if (failures > SilentFailures)
                {
                    report(CheckResult.Critical($"Failure checking aliased node or service: {e.Message}"));
                }

                pause = Pauses.Pause(failures - 1);
            }

            await Task.Delay(pause, time, stop).ConfigureAwait(false);
        }
    }

    private static CheckResult Evaluate(CheckDefinitionRecord alias, RemoteNodeHealth health)
    {
        if (alias.AliasService.Length == 0 && !health.NodeExists)
        {
            // A node that has left has no checks, and would count as healthy.
            return CheckResult.Critical($"Node {alias.AliasNode} could not be found");
        }

        (string status, string output) = AliasRule.Evaluate(
            health.Checks, alias.AliasService.Length == 0 || health.ServiceExists, alias.AliasService, alias.AliasNode);
        return new CheckResult(status, output);
    }
}
