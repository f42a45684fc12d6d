using System.Security.Cryptography;
using Grpc.Core;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Timing;

namespace K8sConsul.Server.Identity;

/// <summary>
/// The leader's duty to give a cluster without an ID one. The ID goes through the log, so that all servers agree on it. Snapshots do not
/// hold it, so the leader waits until every member can store it. Otherwise an upgraded member could later assign a second one.
/// </summary>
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
        List<ServerParts> members = [.. directory.Members.Where(server => configuration.Find(new ServerId(server.Id)) is not null)];

        // After a rollback and a second upgrade, only some members may still have the ID.
        foreach (ServerParts member in members)
        {
            if (ClusterId.Parse(member.Cluster) is not { } kept)
            {
                continue;
            }

            switch (await HasThisServerAsync(member, cancellationToken).ConfigureAwait(false))
            {
                case true:
                    raft.History.Adopt(kept);
                    return;
                case null:
                    return;
                default:
                    // That server has left this history, for example by a recovery.
                    break;
            }
        }

        bool CanStoreId(RaftServer server) => members.Exists(member => new ServerId(member.Id) == server.Id && member.Cluster.Length > 0);
        if (configuration.Servers.All(CanStoreId))
        {
            // A refused proposal leaves the server without an ID, so the next round repeats it.
            var id = new ClusterId(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))));
            await raft.CallAsync(node => node.ProposeClusterId(id)).ConfigureAwait(false);
            await raft.BarrierAsync().ConfigureAwait(false);
        }
    }

    /// <returns>Whether the member's configuration has this server; null if it does not respond.</returns>
    private async Task<bool?> HasThisServerAsync(ServerParts member, CancellationToken cancellationToken)
    {
        try
        {
            PeersReply peers = await ask(member, cancellationToken).ConfigureAwait(false);
            return peers.Ids.Contains(self.ToString());
        }
        catch (RpcException)
        {
            // Autopilot reports the member, and removes it if it stays away.
            return null;
        }
    }
}
