using K8sConsul.Contracts.Model;

namespace K8sConsul.Operator.Execution;

/// <summary>The servers in the LAN pool, without those of HashiCorp's Consul. Pure.</summary>
/// <remarks>If the operator forced one of those to leave, their leader would remove it from their Raft configuration.</remarks>
internal sealed class PoolServers
{
    private const string ReleaseTag = "release";

    private readonly AgentMember[] _own;

    public PoolServers(IEnumerable<AgentMember> members, RaftConfiguration raft)
    {
        AgentMember[] servers = [.. members.Where(static member => member.Tags.GetValueOrDefault("role") == "consul")];

        // Before release 2.1, our own servers lack the tag too.
        bool canTellApart = servers.Any(HasRelease);
        bool IsForeign(AgentMember server) => canTellApart && !HasRelease(server) && !raft.Servers.Exists(peer => peer.Node == server.Name);

        _own = [.. servers.Where(server => !IsForeign(server))];
        HasForeign = servers.Any(server => IsForeign(server) && IsAlive(server));
        HasForeignAcls = servers.Any(server => IsForeign(server) && IsAlive(server) && server.Tags.GetValueOrDefault("acls") == "1");
    }

    /// <summary>Whether a server of HashiCorp's Consul is alive in the pool.</summary>
    public bool HasForeign { get; }

    /// <summary>Whether such a server has ACLs.</summary>
    public bool HasForeignAcls { get; }

    public IReadOnlyList<string> Live => NamesOf(IsAlive);

    public IReadOnlyList<string> Gone => NamesOf(static server => server.Status is (int)MemberStatus.Failed or (int)MemberStatus.Left);

    public IReadOnlyList<string> WithoutRelease => NamesOf(static server => IsAlive(server) && !HasRelease(server));

    public IReadOnlyList<(string Server, string Release)> Releases =>
        [.. _own.Where(IsAlive).Where(HasRelease).Select(static server => (server.Name, server.Tags[ReleaseTag]))];

    private static bool IsAlive(AgentMember server) => server.Status == (int)MemberStatus.Alive;

    private static bool HasRelease(AgentMember server) => server.Tags.ContainsKey(ReleaseTag);

    private string[] NamesOf(Func<AgentMember, bool> isListed) =>
        [.. _own.Where(isListed).Select(static server => server.Name).Order(StringComparer.Ordinal)];
}
