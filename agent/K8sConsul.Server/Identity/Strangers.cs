using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Server.Identity;

/// <summary>
/// Separates the servers of other clusters from the LAN pool. A server without an ID cannot tell, and knows no strangers.
/// </summary>
public sealed class Strangers(Func<MemberList> pool, Func<ClusterId?> ownId, string datacenter)
{
    private volatile View _view = new(MemberList.Empty, Id: null, MemberList.Empty, []);

    /// <summary>The servers of other clusters that are alive.</summary>
    public IReadOnlyList<ServerParts> Alive => [.. Current.Strangers.Where(static server => server.Status == MemberStatus.Alive)];

    private View Current
    {
        get
        {
            MemberList all = pool();
            ClusterId? id = ownId();
            View view = _view;
            if (!ReferenceEquals(view.All, all) || view.Id != id)
            {
                view = Separate(all, id);
                _view = view;
            }

            return view;
        }
    }

    /// <summary>The pool without the servers of other clusters.</summary>
    public MemberList MembersWithout() => Current.Own;

    private View Separate(MemberList all, ClusterId? id)
    {
        var strangers = new List<ServerParts>();
        foreach (Member member in all.All)
        {
            if (id is not null
                && ServerParts.TryParse(member, out ServerParts server)
                && string.Equals(server.Datacenter, datacenter, StringComparison.Ordinal)
                && ClusterId.Parse(server.Cluster) is { } theirs
                && theirs != id)
            {
                strangers.Add(server);
            }
        }

        return new View(all, id, strangers.Count == 0 ? all : all.Without(strangers.Select(static server => server.Name)), strangers);
    }

    private sealed record View(MemberList All, ClusterId? Id, MemberList Own, IReadOnlyList<ServerParts> Strangers);
}
