using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.State;

namespace K8sConsul.Clustering.Members;

/// <summary>The three lists that the leader keeps in agreement, as they are at one moment.</summary>
/// <param name="Members">The LAN pool without the servers of other clusters.</param>
public sealed record ReconcileView(MemberList Members, StateSnapshot State, RaftConfiguration Peers)
{
    private HashSet<string>? _names;

    /// <summary>
    /// Whether servers of HashiCorp's Consul share the pool. The autopilot of its release 1.8 forces our failed servers to leave, so a
    /// leave then does not show that anybody wants fewer voters.
    /// </summary>
    public bool HasForeignServers { get; init; }

    /// <summary>Whether gossip has a member with this node's name. The catalog ignores case, and gossip does not.</summary>
    public bool IsMember(string node)
    {
        if (Members.Find(node) is not null)
        {
            return true;
        }

        _names ??= Members.All.Select(static member => member.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return _names.Contains(node);
    }
}

/// <summary>The leader's own name and datacenter, and its <c>reconnect_timeout</c>.</summary>
public sealed record ReconcilerOptions(string NodeName, string Datacenter, TimeSpan ReconnectTimeout);
