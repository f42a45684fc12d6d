using System.Text.Json.Serialization;
using K8sConsul.Acl;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Settings;

namespace K8sConsul.Server.Overview;

/// <summary>
/// The response of <c>/v1/operator/cluster</c>: the cluster as one server sees it, and as the servers that it can reach report. Servers
/// write it and <c>consul status</c> reads it, so each property must also do without the field that an earlier release omits.
/// </summary>
public sealed record ClusterOverview
{
    public const string Path = "operator/cluster";

    /// <summary>Ordered by name.</summary>
    public List<OverviewServer> Servers { get; init => field = value ?? []; } = [];

    public List<OverviewMember> Members { get; init => field = value ?? []; } = [];

    /// <summary>The newest first.</summary>
    public IReadOnlyList<OverviewChange> RoleChanges { get; init => field = value ?? []; } = [];

    /// <summary>Null where no operator looks after the cluster.</summary>
    public OverviewNote? Kubernetes { get; init; }

    /// <summary>Empty while there is no mesh CA.</summary>
    public IReadOnlyList<CertificateValidity> MeshCertificates { get; init => field = value ?? []; } = [];

    /// <summary>What the responding server knows of other clusters, in this datacenter and in others.</summary>
    public FeatureReport OtherClusters { get; init => field = value ?? new(0, []); } = new(0, []);

    /// <summary>Null from a server before release 2.4.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public OverviewFormat? Format { get; init; }

    public int VoterCount => Servers.Count(static server => server.IsVoter);

    public int QuorumSize => (VoterCount / 2) + 1;

    /// <summary>How many more voters may fail before writes stop. Negative if too few of them can store writes now.</summary>
    public int SpareVoters =>
        Servers.Count(static server => server is { IsVoter: true, Responds: true, HasBlockedDisk: false }) - QuorumSize;

    /// <summary>Whether a second look may well differ: an election may be under way, or a live server has missed the timeout.</summary>
    public bool IsInDoubt =>
        !Servers.Exists(static server => server.IsLeader) || Servers.Exists(server => !server.Responds && IsAliveInGossip(server));

    /// <summary>The cluster ID of a member that runs with another one than the responding server; otherwise null.</summary>
    public string? OtherClusterOf(OverviewServer server) => OtherClusters.Findings
        .FirstOrDefault(found => found.Kind == Finding.ServerOfAnotherCluster && found.Subject == server.Name)?.Detail;

    public bool IsAliveInGossip(OverviewServer server) =>
        Members.Exists(member => member.Name == server.Name && member is { IsAlive: true, IsSuspect: false });

    public OverviewMember? MemberOf(OverviewServer server) => Members.Find(member => member.Name == server.Name);

    public ClusterOverview VisibleTo(Authorizer authorizer) =>
        this with { Servers = Servers.ConvertAll(server => ServerVitals.VisibleTo(server, authorizer)) };

    /// <summary>Without what changes all the time or differs between those who tell it.</summary>
    public ClusterOverview Settled() => this with
    {
        Servers = Servers.ConvertAll(static server =>
            ServerVitals.Settled(server) with { LastIndex = 0, Lag = 0, LastContact = string.Empty, Error = string.Empty }),
        Kubernetes = Kubernetes is null ? null : Kubernetes with { Updated = DateTimeOffset.UnixEpoch },
        Members = Members.ConvertAll(static member =>
            member with { SuspectSince = member.IsSuspect ? DateTimeOffset.UnixEpoch : null, Probe = null }),
    };
}
