using K8sConsul.Raft;
using K8sConsul.Server.Membership;

namespace K8sConsul.Server.Rpc;

/// <summary>Chooses where to dial a Raft peer whose address may have changed.</summary>
public sealed class PeerAddresses(IServerDirectory directory, ServerGossip gossip)
{
    /// <summary>
    /// Gossip comes first, because it works without a leader. But while it doubts the peer at one address, the leader may already have
    /// configured the next.
    /// </summary>
    /// <returns>Null if neither knows the peer.</returns>
    public string? Of(ServerId id, RaftConfiguration configuration)
    {
        string? configured = configuration.Find(id)?.Address;
        if (directory.FindById(id.Value!) is not { } gossiped || string.Equals(gossiped.RpcAddress, configured, StringComparison.Ordinal))
        {
            return configured;
        }

        return configured is null || !gossip.IsFailedOrSuspect(gossiped) ? gossiped.RpcAddress : configured;
    }
}
