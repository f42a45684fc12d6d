using K8sConsul.Gossip;

namespace K8sConsul.Server.Membership;

/// <summary>The servers of this datacenter, according to the LAN pool.</summary>
public sealed class GossipServerDirectory(Func<MemberList> members, string datacenter) : IServerDirectory
{
    private volatile View _view = new(MemberList.Empty, []);

    /// <summary>All servers, in the order of their names.</summary>
    public IReadOnlyList<ServerInfo> Servers
    {
        get
        {
            MemberList list = members();
            View view = _view;
            if (view.List.Version != list.Version || !ReferenceEquals(view.List, list))
            {
                _view = view = new View(list, [.. Parts(list).Select(InfoOf)]);
            }

            return view.Servers;
        }
    }

    /// <summary>The same servers, with all the details that gossip has.</summary>
    public IReadOnlyList<ServerParts> Members => [.. Parts(members())];

    /// <summary>A server that rejoined under another name is listed twice for a while. The live entry is then returned.</summary>
    public ServerInfo? FindById(string id)
    {
        ServerInfo? found = null;
        foreach (ServerInfo server in Servers)
        {
            if (string.Equals(server.Id, id, StringComparison.Ordinal) && (found is null || server.IsAlive))
            {
                found = server;
            }
        }

        return found;
    }

    private static ServerInfo InfoOf(ServerParts parts) =>
        new(parts.Id, parts.Name, parts.RpcAddress.ToString(), parts.Status == MemberStatus.Alive)
        {
            RegisteredBytes = parts.RegisteredMebibytes * 1024L * 1024,
        };

    private IEnumerable<ServerParts> Parts(MemberList list)
    {
        foreach (Member member in list.All)
        {
            if (ServerParts.TryParse(member, out ServerParts parts) && string.Equals(parts.Datacenter, datacenter, StringComparison.Ordinal))
            {
                yield return parts;
            }
        }
    }

    private sealed record View(MemberList List, IReadOnlyList<ServerInfo> Servers);
}
