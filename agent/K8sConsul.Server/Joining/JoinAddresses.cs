using K8sConsul.Gossip;
using K8sConsul.Server.Modules;

namespace K8sConsul.Server.Joining;

/// <summary>
/// Where machines find the servers. Tokens and machines keep these addresses for a long time, so servers whose own addresses change
/// give out <c>join_address</c> instead.
/// </summary>
internal static class JoinAddresses
{
    /// <summary>The RPC addresses that the live servers advertise. Members use only these.</summary>
    /// <remarks>Any member can call itself a server in gossip, so the addresses come from Raft.</remarks>
    public static IEnumerable<string> OfServers(ClusterParts cluster) => cluster.Raft.View.Configuration.Servers
        .Where(peer => cluster.Directory.FindById(peer.Id.ToString()) is { IsAlive: true })
        .Select(static peer => peer.Address)
        .Take(JoinToken.AddressesMax);

    public static IEnumerable<string> ForToken(ServerContext server, ClusterParts cluster) =>
        WithHost(server.Options.JoinAddress, OfServers(cluster));

    public static IEnumerable<string> ForRetryJoin(ServerContext server, ClusterParts cluster)
    {
        MemberList members = cluster.Gossip.Lan();
        IEnumerable<string> own = cluster.Directory.Servers
            .Select(known => members.Find(known.Name))
            .OfType<Member>()
            .Where(static member => member.Status == MemberStatus.Alive)
            .Select(static member => member.Address.ToString())
            .Take(JoinToken.AddressesMax);
        return WithHost(server.Options.JoinAddress, own);
    }

    private static IEnumerable<string> WithHost(string host, IEnumerable<string> addresses) => host.Length == 0
        ? addresses
        : addresses.Select(address => Combine(host, address[(address.LastIndexOf(':') + 1)..])).Distinct(StringComparer.Ordinal);

    private static string Combine(string host, string port) => host.Contains(':') ? $"[{host}]:{port}" : $"{host}:{port}";
}
