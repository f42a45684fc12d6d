using K8sConsul.Server.Consensus;
using K8sConsul.Server.Membership;

namespace K8sConsul.Server.Leader;

/// <summary>
/// Tells Raft when gossip doubts the leader. A machine that loses power closes no connection, and at the default <c>raft_multiplier</c>
/// gossip notices that seconds before the election timeout.
/// </summary>
public sealed class LeaderWatch(RaftHost raft, IServerDirectory directory, ServerGossip gossip)
{
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            Task changed = gossip.NextMembersAsync();
            if (raft.View is { IsLeader: false, Leader: { IsNone: false } leader }
                && directory.FindById(leader.Value!) is { } server
                && gossip.IsFailedOrSuspect(server))
            {
                raft.ConnectionLost(leader);
            }

            await changed.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
