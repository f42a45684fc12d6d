using K8sConsul.Gossip;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Leader;

/// <summary>The nodes that once came from gossip, and that gossip does not know now.</summary>
public sealed partial class MemberReconciler
{
    /// <summary>
    /// Gossip does not tell a server that has just started about the members that left before, so it has missed their announcements of a
    /// restart. This is the grace that the operator gives to agents.
    /// </summary>
    private static readonly TimeSpan _graceAfterStart = TimeSpan.FromSeconds(30);

    private int? _restoresAtFirstRound;

    /// <summary>Nodes that were registered from outside have no serfHealth, and stay.</summary>
    private async Task ReapUnknownAsync(MemberList list, CancellationToken cancellationToken)
    {
        var known = list.All.Select(member => member.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        TimeSpan graceLeft = GraceLeftForUnknownClients();
        foreach (NodeRecord node in store.Current.NodeList().Nodes)
        {
            cancellationToken.ThrowIfCancellationRequested();
            StateSnapshot state = store.Current;
            if (known.Contains(node.Node)
                || string.Equals(node.Node, self.NodeName, StringComparison.OrdinalIgnoreCase)
                || state.Check(node.Node, CheckRecord.SerfHealthId) is null)
            {
                continue;
            }

            if (graceLeft > TimeSpan.Zero && state.Service(node.Node, ConsulServiceId) is null)
            {
                LogMayBeRestarting(node.Node);
                ReconcileAgainAfter(graceLeft);
                continue;
            }

            LogReaped(node.Node);
            await log.ApplyAsync(new DeregisterCommand(node.Node, string.Empty, string.Empty)).ConfigureAwait(false);
        }
    }

    /// <summary>A restore ends the grace, because the snapshot's nodes are those of another time or another cluster.</summary>
    private TimeSpan GraceLeftForUnknownClients() =>
        store.Current.Restores == _restoresAtFirstRound ? _graceAfterStart - time.GetElapsedTime(_start) : TimeSpan.Zero;

    [LoggerMessage(1228, LogLevel.Information, "member is unknown and may be restarting, keeping its services: member={Member}")]
    private partial void LogMayBeRestarting(string member);

    [LoggerMessage(1214, LogLevel.Information, "deregistering member: member={Member} reason=reaped")]
    private partial void LogReaped(string member);
}
