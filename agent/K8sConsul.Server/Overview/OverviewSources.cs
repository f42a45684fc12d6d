using K8sConsul.Clustering.Choice;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Overview;

/// <summary>All that an overview is made of, at one moment.</summary>
public sealed record OverviewSources
{
    public required RaftConfiguration Configuration { get; init; }

    /// <summary>The servers of the datacenter that gossip knows, in any status.</summary>
    public required IReadOnlyList<ServerParts> Gossip { get; init; }

    /// <summary>By node ID; who did not answer is absent.</summary>
    public required IReadOnlyDictionary<string, ServerReport> Reports { get; init; }

    /// <summary>By node ID, why a server that was asked did not respond.</summary>
    public IReadOnlyDictionary<string, string> Errors { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    public required MemberList Members { get; init; }

    /// <summary>By member name.</summary>
    public required IReadOnlyDictionary<string, DateTimeOffset> Suspects { get; init; }

    /// <summary>The servers of this datacenter with another cluster ID, in any status. They are not in <see cref="Gossip"/>.</summary>
    public IReadOnlyList<ServerParts> Strangers { get; init; } = [];

    /// <summary>Whether the server with this node ID is known never to have been a member.</summary>
    public Func<string, bool> IsOutsider { get; init; } = static _ => false;

    public IReadOnlyList<RemoteDatacenter> Datacenters { get; init; } = [];

    /// <summary>The name of the catalog's node with this ID, or null.</summary>
    public Func<string, string?> NodeNameOf { get; init; } = static _ => null;

    /// <summary>What counts as healthy.</summary>
    public required AutopilotRecord Autopilot { get; init; }

    /// <summary>By the member's name; see <see cref="MemberProbes"/>.</summary>
    public IReadOnlyDictionary<string, string> Probes { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);
}
