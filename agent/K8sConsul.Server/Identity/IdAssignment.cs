using System.Security.Cryptography;
using K8sConsul.Clustering.Identity;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Membership;
using K8sConsul.Timing;

namespace K8sConsul.Server.Identity;

/// <summary>The leader's duty to give a cluster without an ID one, by the <see cref="IdAssignmentRule"/>.</summary>
/// <param name="directory">With the servers of other clusters.</param>
public sealed class IdAssignment(
    RaftHost raft, ServerId self, GossipServerDirectory directory, ServerGossip gossip, PeerQuery ask, TimeProvider time)
{
    private static readonly TimeSpan _retryInterval = TimeSpan.FromSeconds(5);

    /// <summary>Returns when this server has an ID.</summary>
    /// <exception cref="ConsensusException">Leadership has ended.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (raft.History.Id is null)
        {
            Task members = gossip.NextMembersAsync();
            Task view = raft.NextViewAsync();
            await TryAsync(cancellationToken).ConfigureAwait(false);
            await FirstTask.WaitAsync([raft.History.Identified, members, view], _retryInterval, time, cancellationToken)
                .ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private async Task TryAsync(CancellationToken cancellationToken)
    {
        RaftConfiguration configuration = raft.Configuration;
        IReadOnlyList<ServerParts> known = directory.Members;

        // Autopilot reports a member that does not respond.
        IReadOnlyList<ServerParts> asked = IdAssignmentRule.ServersToAsk(configuration, known);
        Dictionary<string, PeerReport> reports =
            await PeerReports.CollectAsync(ask, asked, static (_, _) => { }, cancellationToken).ConfigureAwait(false);
        IdDecision decision = IdAssignmentRule.Decide(self, configuration, known, reports);
        if (decision.Step == IdStep.Adopt)
        {
            raft.History.Adopt(decision.Kept!);
        }
        else if (decision.Step == IdStep.Propose)
        {
            // A refused proposal leaves the server without an ID, so the next round repeats it.
            var id = new ClusterId(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))));
            await raft.CallAsync(node => node.ProposeClusterId(id)).ConfigureAwait(false);
            await raft.BarrierAsync().ConfigureAwait(false);
        }
    }
}
