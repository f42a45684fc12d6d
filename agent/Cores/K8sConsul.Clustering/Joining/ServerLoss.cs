using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Joining;

/// <summary>Decides when a server must join again. Gossip only tries the old addresses, and the other servers may have new ones.</summary>
public sealed class ServerLoss(string name, string datacenter)
{
    private bool _wasFederated;

    /// <summary>Whether no other server of this cluster is alive. The only member of a Raft configuration needs none.</summary>
    /// <param name="cluster">Null while this server has no ID. Any server of the datacenter then counts.</param>
    public bool HasLostLan(MemberList lan, RaftConfiguration peers, ClusterId? cluster)
    {
        return peers.Servers.Count != 1
            && !ServersIn(lan).Any(server => server.Status == MemberStatus.Alive && IsLocal(server) && !IsSelf(server) && IsOwn(server));

        bool IsOwn(ServerParts server) =>
            cluster is null
            || (ClusterId.Parse(server.Cluster) is { } id ? id == cluster : peers.Find(new ServerId(server.Id)) is not null);
    }

    /// <summary>Whether another datacenter has failed as a whole, or none is left of those that an earlier call has seen.</summary>
    public bool HasLostWan(MemberList wan)
    {
        List<ServerParts> remote = [.. ServersIn(wan).Where(server => !IsLocal(server))];
        var reachable = remote
            .Where(static server => server.Status == MemberStatus.Alive)
            .Select(static server => server.Datacenter)
            .ToHashSet(StringComparer.Ordinal);
        _wasFederated |= remote.Count > 0;
        return (_wasFederated && reachable.Count == 0)
            || remote.Exists(server => server.Status == MemberStatus.Failed && !reachable.Contains(server.Datacenter));
    }

    private static IEnumerable<ServerParts> ServersIn(MemberList members)
    {
        foreach (Member member in members.All)
        {
            if (ServerParts.TryParse(member, out ServerParts server))
            {
                yield return server;
            }
        }
    }

    private bool IsLocal(ServerParts server) => string.Equals(server.Datacenter, datacenter, StringComparison.Ordinal);

    private bool IsSelf(ServerParts server) => string.Equals(server.Name, name, StringComparison.Ordinal);
}
