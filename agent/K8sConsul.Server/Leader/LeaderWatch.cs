using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;

namespace K8sConsul.Server.Leader;

/// <summary>
/// Tells Raft when gossip doubts the leader. A machine that loses power closes no connection, and at the default <c>raft_multiplier</c>
/// gossip notices that seconds before the election timeout.
/// </summary>
public sealed class LeaderWatch(RaftHost raft, ServerGossip gossip)
{
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            Task changed = gossip.NextMembersAsync();
            if (raft.View is { IsLeader: false, Leader: { IsNone: false } leader } && IsDoubted(leader))
            {
                raft.ConnectionLost(leader);
            }

            await changed.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>A server that came back under another name is listed twice for a while.</summary>
    private bool IsDoubted(ServerId leader)
    {
        IReadOnlyDictionary<string, DateTimeOffset> suspects = gossip.Suspects();
        Member[] listed = [.. gossip.Lan().All.Where(member => string.Equals(member.Tag("id"), leader.Value, StringComparison.Ordinal))];
        return listed.Length > 0 && listed.All(member => member.Status == MemberStatus.Failed || suspects.ContainsKey(member.Name));
    }
}
