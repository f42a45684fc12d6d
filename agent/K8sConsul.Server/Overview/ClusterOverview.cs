using K8sConsul.Acl;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Autopilot;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Settings;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Overview;

/// <summary>A server of the datacenter.</summary>
/// <param name="Version">Of its program; empty when gossip does not know it.</param>
/// <param name="Term">As the other figures, 0 when it did not answer.</param>
/// <param name="Lag">Entries that the most advanced log has and this one has not.</param>
/// <param name="LastContact">The age of its state; null when that was never current, or it did not answer.</param>
public sealed record OverviewServer(
    string Id, string Name, string Address, ServerRole Role, bool IsVoter, bool IsHealthy, string Version, ulong Term, ulong LastIndex, ulong Lag, TimeSpan? LastContact)
{
    /// <summary>Empty when gossip does not know the server, or its release is older than 2.1.</summary>
    public string Release { get; init; } = string.Empty;

    /// <summary>Why a server that gossip takes for alive did not respond; otherwise empty.</summary>
    public string Error { get; init; } = string.Empty;

    /// <summary>Null when the server did not respond, or its release is older than 2.1.</summary>
    public ServerVitals? Vitals { get; init; }
}

/// <summary>A member of the LAN pool.</summary>
/// <param name="SuspectSince">Null unless it is suspected to have failed.</param>
/// <param name="Version">The API level.</param>
/// <param name="Release">Empty before 2.1.</param>
public sealed record OverviewMember(
    string Name, string Address, MemberStatus Status, DateTimeOffset? SuspectSince, string Version, string Release)
{
    public bool IsServer { get; init; }
}

/// <summary>The cluster as one server sees it, and as the servers that it can reach report.</summary>
/// <param name="Changes">With the name of the server; the newest first.</param>
public sealed record ClusterOverview(
    IReadOnlyList<OverviewServer> Servers, IReadOnlyList<OverviewMember> Members, IReadOnlyList<(string Server, RoleChange Change)> Changes)
{
    public static ClusterOverview Of(OverviewSources sources)
    {
        sources = WithoutOldStrays(sources);
        ulong newest = sources.Reports.Values.Select(report => report.Stats.LastEntry.Index.Value).DefaultIfEmpty().Max();
        EntryId? leaderEntry = sources.Reports.Values.Where(report => report.Role == ServerRole.Leader).MaxBy(report => report.Term)?.Stats.LastEntry;
        var servers = new List<OverviewServer>();
        IEnumerable<string> ids = sources.Configuration.Servers.Select(server => server.Id.Value!)
            .Concat(sources.Gossip.Where(server => server.Status != MemberStatus.Left).Select(server => server.Id))
            .Where(id => id.Length > 0)
            .Distinct(StringComparer.Ordinal);
        foreach (string id in ids)
        {
            ServerParts? member = sources.Gossip
                .Where(server => string.Equals(server.Id, id, StringComparison.Ordinal)).MinBy(server => server.Status == MemberStatus.Alive ? 0 : 1);
            ServerParts? stranger = sources.Strangers.FirstOrDefault(server => string.Equals(server.Id, id, StringComparison.Ordinal));
            RaftServer? peer = sources.Configuration.Find(new ServerId(id));
            ServerReport? report = sources.Reports.GetValueOrDefault(id);
            servers.Add(new OverviewServer(
                id,
                member?.Name ?? stranger?.Name ?? id,
                member?.RpcAddress.ToString() ?? peer?.Address ?? string.Empty,
                report?.Role ?? ServerRole.Unknown,
                peer is { IsVoter: true },
                report is not null && leaderEntry is { } end && AutopilotRules.IsCurrent(report.Stats, end, sources.Autopilot),
                member?.Build.ToString() ?? string.Empty,
                report?.Term ?? 0,
                report?.Stats.LastEntry.Index.Value ?? 0,
                report is null ? 0 : newest - report.Stats.LastEntry.Index.Value,
                report?.Stats.LastContact)
            {
                Release = member?.Release ?? string.Empty,
                Error = sources.Errors.GetValueOrDefault(id, string.Empty),
                Vitals = report?.Vitals,
            });
        }

        return new ClusterOverview(
            [.. servers.OrderBy(server => server.Name, StringComparer.Ordinal)],
            [
                .. sources.Members.All.Select(member => new OverviewMember(
                    member.Name,
                    member.Address.ToString(),
                    member.Status,
                    sources.Suspects.TryGetValue(member.Name, out DateTimeOffset since) ? since : null,
                    member.Tag("build").Split(':')[0],
                    member.Tag(ConsulTags.ReleaseTag))
                {
                    IsServer = ServerParts.TryParse(member, out _),
                }),
            ],
            [
                .. servers.SelectMany(server => (sources.Reports.GetValueOrDefault(server.Id)?.Changes ?? []).Select(change => (server.Name, change)))
                    .OrderByDescending(found => found.change.Time).ThenBy(found => found.Name, StringComparer.Ordinal),
            ])
        {
            OtherClusters = FindOtherClusters(sources),
        };
    }

    /// <summary>What the responding server knows of other clusters, in this datacenter and in others.</summary>
    public FeatureReport OtherClusters { get; init; } = new(0, []);

    /// <summary>Null where no operator looks after the cluster.</summary>
    public OperatorNotes.Told? Kubernetes { get; init; }

    /// <summary>Empty while there is no mesh CA.</summary>
    public IReadOnlyList<CertificateValidity> MeshCertificates { get; init; } = [];

    public ClusterOverview VisibleTo(Authorizer authorizer) =>
        this with { Servers = [.. Servers.Select(server => server with { Vitals = server.Vitals?.VisibleTo(authorizer) })] };

    /// <summary>Without what changes all the time or differs between those who tell it.</summary>
    public ClusterOverview Settled() => this with
    {
        Servers =
        [
            .. Servers.Select(server =>
                server with { LastIndex = 0, Lag = 0, LastContact = null, Error = string.Empty, Vitals = server.Vitals?.Settled() }),
        ],
        Kubernetes = Kubernetes is null ? null : Kubernetes with { Updated = DateTimeOffset.UnixEpoch },
        Members = [.. Members.Select(member => member with { SuspectSince = member.SuspectSince is null ? null : DateTimeOffset.UnixEpoch })],
    };

    /// <summary>
    /// A stray server of a release without cluster IDs shows by its log, which the leader refuses: it has more than a first configuration,
    /// although the server has never been a member. Once such a server has stopped, nobody misses it.
    /// </summary>
    private static OverviewSources WithoutOldStrays(OverviewSources sources)
    {
        List<ServerParts> strays =
        [
            .. sources.Gossip
                .Where(server => server.Cluster.Length == 0 && sources.IsOutsider(server.Id))
                .Where(server => server.Status != MemberStatus.Alive
                    || sources.Reports.GetValueOrDefault(server.Id)?.Stats.LastEntry.Index.Value > 1),
        ];
        return sources with
        {
            Gossip = [.. sources.Gossip.Except(strays)],
            Reports = sources.Reports
                .ExceptBy(strays.Select(static server => server.Id), static report => report.Key, StringComparer.Ordinal)
                .ToDictionary(StringComparer.Ordinal),
            Members = sources.Members.Without(strays.Select(static server => server.Name)),
            Strangers = [.. sources.Strangers, .. strays],
        };
    }

    private static FeatureReport FindOtherClusters(OverviewSources sources)
    {
        List<Finding> findings =
        [
            .. sources.Strangers
                .Where(static server => server.Status == MemberStatus.Alive)
                .Select(static server => new Finding(Finding.ServerOfAnotherCluster, server.Name, server.Cluster)),
            .. sources.Datacenters
                .Where(static datacenter => datacenter.Ignored.Count > 0)
                .Select(static datacenter => new Finding(Finding.DatacenterOfTwoClusters, datacenter.Name, datacenter.Describe())),
        ];
        return FeatureReport.Of(findings.Count, findings);
    }
}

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

    /// <summary>What counts as healthy.</summary>
    public required AutopilotRecord Autopilot { get; init; }
}
