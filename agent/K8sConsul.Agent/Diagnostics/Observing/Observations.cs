using System.Globalization;
using K8sConsul.Contracts.Model;
using K8sConsul.Gossip;
using K8sConsul.Outcomes;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Relaying;
using K8sConsul.Server.Reports;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>All that <c>consul status</c> has read. The diagnosis depends on nothing else.</summary>
public sealed record Observations
{
    /// <summary>Longer than an election. A server with older data is cut off from the leader.</summary>
    public static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(10);

    public required DateTimeOffset Now { get; init; }

    /// <summary>Null if the agent responded at all.</summary>
    public Gap? Unreachable { get; init; }

    /// <summary>The leader's address; empty if the server that was asked knows none.</summary>
    public required Observed<string> Leader { get; init; }

    public required Observed<ClusterOverview> Cluster { get; init; }

    public required Observed<AgentReport> Agent { get; init; }

    /// <summary>What the reports of all agents and proxies say.</summary>
    public required Observed<Assessment> LeaderFindings { get; init; }

    /// <summary>What the agent knows about itself and its proxies, also if it cannot report. This needs no server.</summary>
    public required Observed<Assessment> AgentFindings { get; init; }

    /// <summary>The members that the agent knows and the token may read. This needs no server.</summary>
    public required Observed<List<AgentMember>> AgentMembers { get; init; }

    /// <summary>Catalog nodes without tagged addresses. The leader registers a member like that, and its own agent adds the rest.</summary>
    public required Observed<List<CatalogNode>> BareNodes { get; init; }

    public required Observed<CatalogOverview> Services { get; init; }

    public required Observed<List<HealthCheck>> CriticalChecks { get; init; }

    public required Observed<List<AclToken>> Tokens { get; init; }

    public required Observed<AutopilotSettings> Autopilot { get; init; }

    /// <summary>Null unless a server announces <c>migration.source</c>.</summary>
    public Observed<MigrationStatus>? Migration { get; init; }

    /// <summary>Services that must have an instance. The catalog forgets a service with its last instance.</summary>
    public IReadOnlyList<string> ExpectedServices { get; init; } = [];

    /// <summary>Read only if <see cref="NeedsDepartures"/>.</summary>
    public Departures Departures { get; init; } = Departures.None;

    /// <summary>Whether the observer runs on Kubernetes. That stands in for the platform of an agent that does not tell it.</summary>
    public bool IsObservedInPod { get; init; }

    public bool NeedsDepartures => Services.Value is { } catalog
        && (catalog.Services.Exists(static service => service.Critical > 0) || FailedRequests().Any() || HasDenials());

    public bool MayHaveAcls => Tokens.Gap?.Kind != GapKind.Disabled;

    /// <summary>Whether the servers relay to HashiCorp's Consul. While that verifies no token, only the errors show it.</summary>
    public bool Relays => Migration is { Value.UsesSource: true } || ErrorKinds.Of(Tokens.Gap?.Reason ?? string.Empty) == ErrorKind.Relay;

    public bool MayBeOnKubernetes => Cluster.Value?.Kubernetes is not null
        || (Agent.Value?.Platform is { Length: > 0 } platform ? platform != AgentReport.Machine : IsObservedInPod);

    /// <summary>The last error of the agent's own calls to the servers; null if they do not fail, or it is hidden.</summary>
    public string? OwnRpcError => (AgentFindings.Value?.Findings ?? [])
        .Where(static finding => finding.Name == JobKinds.Rpc.Name)
        .SelectMany(static finding => finding.Cases, static (_, found) => found.Error)
        .FirstOrDefault(static error => error.Length > 0);

    /// <summary>Empty if nothing that was read names it, and the observer does not know it.</summary>
    public string Datacenter
    {
        get => field ?? Agent.Value?.Datacenter ?? AgentMembers.Value?.FirstOrDefault()?.Tags.GetValueOrDefault("dc") ?? string.Empty;
        init;
    }

    /// <summary>The lowest <c>bootstrap_expect</c> that a live server announces; 0 if none does.</summary>
    public int ExpectedServers => (AgentMembers.Value ?? [])
        .Where(static member => member.ToOverview().IsAlive)
        .Select(static member => member.Tags.ContainsKey(ConsulTags.BootstrapTag) ? "1" : member.Tags.GetValueOrDefault("expect"))
        .Select(static text => int.TryParse(text, CultureInfo.InvariantCulture, out int expected) ? expected : 0)
        .Where(static expected => expected > 0)
        .DefaultIfEmpty()
        .Min();

    /// <summary>The names of the live servers that announce a cluster ID.</summary>
    public IReadOnlyList<string> ServersWithCluster =>
    [
        .. (AgentMembers.Value ?? [])
            .Where(static member => member.ToOverview().IsAlive)
            .Where(static member => member.Tags.GetValueOrDefault(ConsulTags.ClusterTag) is not (null or ConsulTags.NoCluster))
            .Select(static member => member.Name),
    ];

    /// <summary>The names of the live servers whose release is older than cluster IDs. They may have a cluster.</summary>
    public IReadOnlyList<string> ServersBeforeClusterIds =>
    [
        .. (AgentMembers.Value ?? [])
            .Where(static member => member.ToOverview().IsAlive && member.Tags.GetValueOrDefault("role") == ConsulTags.ServerRole)
            .Where(static member => !member.Tags.ContainsKey(ConsulTags.ClusterTag))
            .Select(static member => member.Name),
    ];

    /// <summary>The findings of the leader and of the agent, each once.</summary>
    public IReadOnlyList<PartFinding> Findings() => Assessment.Merge(LeaderFindings.Value, AgentFindings.Value)?.Findings ?? [];

    /// <summary>The lookups and the calls that fail. The subject of each is the service that was wanted.</summary>
    public IEnumerable<FindingCase> FailedRequests() => Findings()
        .Where(static finding => finding.Name == JobKinds.EmptyLookups.Name || finding.Name == JobKinds.Upstream.Name)
        .SelectMany(static finding => finding.Cases);

    /// <summary>The leader, if it reports its vitals.</summary>
    public Observed<OverviewServer> LeaderStatus()
    {
        if (!Cluster.HasValue)
        {
            return new(null, Cluster.Gap);
        }

        return Cluster.Value.Servers.Find(static server => server.IsLeader) switch
        {
            null => new(null, new Gap(GapKind.Failed, "no leader responds")),
            { Memory: null } older => new(null, Gap.OlderRelease(older.Name)),
            var leader => new(leader),
        };
    }

    /// <summary>One of the reports that only the leader makes.</summary>
    /// <param name="permission">What the token needs to read it.</param>
    public Observed<FeatureReport> LeaderReport(Func<OverviewServer, FeatureReport?> select, string permission)
    {
        Observed<OverviewServer> leader = LeaderStatus();
        if (!leader.HasValue)
        {
            return new(null, leader.Gap);
        }

        return select(leader.Value) switch
        {
            null => new(null, Gap.OlderRelease(leader.Value.Name)),
            { IsHidden: true } => new(null, Gap.Denied(permission)),
            var report => new(report),
        };
    }

    /// <summary>The servers' list of members, which ACLs do not filter, or else the agent's.</summary>
    public Observed<List<OverviewMember>> Members()
    {
        List<OverviewMember>? local = AgentMembers.Value?.ConvertAll(OverviewReading.ToOverview);
        if (!Cluster.HasValue)
        {
            return new(local, Cluster.Gap);
        }

        // Servers of 2.0 do not pass on the releases, but gossip does.
        ILookup<string, string?> releases =
            (local ?? []).ToLookup(static one => one.Name, static one => one.Release, StringComparer.Ordinal);
        return new(Cluster.Value.Members.ConvertAll(one => one with { Release = one.Release ?? releases[one.Name].FirstOrDefault() }));
    }

    /// <summary>A restore may have caused them.</summary>
    private bool HasDenials() => Findings().Any(static finding =>
        finding.Name == FindingNames.DeniedCalls
        || finding.Cases.Any(static found => ErrorKinds.TokenFaultOf(found.Error) != TokenFault.NotStated));
}
