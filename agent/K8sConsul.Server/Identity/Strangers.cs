using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Membership;

namespace K8sConsul.Server.Identity;

/// <summary>
/// Separates the servers of other clusters from the LAN pool. A server without an ID cannot tell, and knows no strangers.
/// </summary>
public sealed class Strangers(Func<MemberList> pool, Func<ClusterId?> ownId, string datacenter)
{
    private volatile View _view = new(MemberList.Empty, Id: null, MemberList.Empty, []);

    /// <summary>Two clusters of this datacenter may meet only in the WAN pool.</summary>
    public Func<IReadOnlyList<WideAreaMember>> Wan { get; init; } = static () => [];

    /// <summary>The servers of other clusters in this datacenter, in any state.</summary>
    public IReadOnlyList<ServerParts> All
    {
        get
        {
            View view = Current;
            List<ServerParts> distant = Among(Wan().Select(static member => member.Member), view.Id);
            return [.. view.Strangers, .. distant.Where(server => !IsInLan(server))];

            // The LAN pool learns sooner of a new ID, or of a failure.
            bool IsInLan(ServerParts server) => view.All.Find(server.ShortName) is { } member
                && string.Equals(member.Tag(ConsulTags.Identity), server.Id, StringComparison.Ordinal)
                && (member.Status == MemberStatus.Alive || view.Own.Find(member.Name) is null);
        }
    }

    /// <summary>Those of <see cref="All"/> that are alive.</summary>
    public IReadOnlyList<ServerParts> Alive => [.. All.Where(static server => server.Status == MemberStatus.Alive)];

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
        List<ServerParts> strangers = Among(all.All, id);
        return new View(all, id, strangers.Count == 0 ? all : all.Without(strangers.Select(static server => server.Name)), strangers);
    }

    private List<ServerParts> Among(IEnumerable<Member> members, ClusterId? id)
    {
        var strangers = new List<ServerParts>();
        foreach (Member member in members)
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

        return strangers;
    }

    private sealed record View(MemberList All, ClusterId? Id, MemberList Own, IReadOnlyList<ServerParts> Strangers);
}
