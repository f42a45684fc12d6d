using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.Outcomes;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Relaying;
using K8sConsul.Server.Timelines;
using ConsulTags = K8sConsul.Gossip.ConsulTags;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>
/// Reads from one agent in parallel and within one deadline. Only the findings need a leader, and a read that fails becomes a gap.
/// </summary>
public sealed class Observer(IAgentReader reader, TimeSpan timeout, TimeProvider time) : IDisposable
{
    /// <summary>Leaves time to ask a slow server twice. A datacenter that is well responds long before.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);

    private const string Stale = "stale";
    private const string OperatorRead = "operator:read";

    private readonly CancellationTokenSource _deadline = new(timeout, time);

    public async Task<Observations> ObserveAsync()
    {
        Observations seen = await ObserveStateAsync().ConfigureAwait(false);
        if (!seen.NeedsDepartures)
        {
            return seen;
        }

        // They only add evidence, so a failed read leaves no gap.
        Observed<HealthHistory> history =
            await ReadAsync(new(Departures.Path, "service:read", Stale), TimelineJsonContext.Default.HealthHistory).ConfigureAwait(false);
        return seen with { Departures = new(history.Value?.Events ?? [], seen.Now) };
    }

    private async Task<Observations> ObserveStateAsync()
    {
        Observations first = await ObserveOnceAsync(expectsLeader: false).ConfigureAwait(false);
        if (!MayHaveMetElection(first))
        {
            return first;
        }

        Observations second = await ObserveOnceAsync(expectsLeader: true).ConfigureAwait(false);
        return _deadline.IsCancellationRequested ? first : second;
    }

    /// <summary>There is a leader now, but a read has failed or was stale.</summary>
    private static bool MayHaveMetElection(Observations seen)
    {
        Gap?[] gaps = [seen.LeaderFindings.Gap, seen.BareNodes.Gap, seen.Services.Gap, seen.Tokens.Gap];
        return seen.LeaderStatus().HasValue && Array.Exists(gaps, static gap => gap?.Kind == GapKind.Failed);
    }

    /// <param name="expectsLeader">A leader was seen. The agent that is asked may learn of it only in a moment.</param>
    private async Task<Observations> ObserveOnceAsync(bool expectsLeader)
    {
        // The version needs no token and no server, so it shows whether the agent itself responds.
        Task<Observed<GoJsonValue>> version = ReadAsync(new("agent/version", "no permission"), static json => json);

        // A client agent moves a hanging server to the end of its list when the probe times out. The other reads would wait for it.
        Task<Observed<string>> leader = ReadAsync(new("status/leader", "no permission", "probe"), static json => json.Text);
        await ((Task)leader).WaitAsync(timeout / 2, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        Task<Observed<ClusterOverview>> cluster = ReadClusterAsync();
        Task<Observed<Assessment>> findings = ReadLeaderFindingsAsync(leader, expectsLeader);
        Task<Observed<Assessment>> ownFindings = ReadFindingsAsync("agent/findings", "agent:read");
        Task<Observed<AgentReport>> agent = ReadAsync(new("agent/status", "agent:read"), AgentReportJsonContext.Default.AgentReport);
        Task<Observed<List<AgentMember>>> members = ReadAsync(new("agent/members", "node:read"), ConsulJsonContext.Default.ListAgentMember);
        Task<Observed<List<CatalogNode>>> nodes = ReadAsync(
            new("catalog/nodes", "node:read", Stale) { Filter = "TaggedAddresses is empty" }, ConsulJsonContext.Default.ListCatalogNode);
        Task<Observed<CatalogOverview>> services = ReadAsync(new("internal/ui/catalog-overview", OperatorRead, Stale), CatalogOverview.Of);
        Task<Observed<List<HealthCheck>>> checks =
            ReadAsync(new("health/state/critical", "service:read", Stale), ConsulJsonContext.Default.ListHealthCheck);
        Task<Observed<List<AclToken>>> tokens =
            ReadAsync(new("acl/tokens", "acl:read", Stale, "expiring"), ConsulJsonContext.Default.ListAclToken);
        Task<Observed<AutopilotSettings>> autopilot =
            ReadAsync(new("operator/autopilot/configuration", OperatorRead, Stale), AutopilotSettings.Of);
        Observed<MigrationStatus>? migration = await ReadMigrationAsync(members).ConfigureAwait(false);
        bool agentKnowsToken = (await agent.ConfigureAwait(false)).HasValue;
        return new Observations
        {
            Unreachable = (await version.ConfigureAwait(false)).Gap is { Kind: GapKind.NoResponse } gap ? gap : null,
            Leader = await leader.ConfigureAwait(false),
            Cluster = OfServers(await cluster.ConfigureAwait(false)),
            LeaderFindings = OfServers(await findings.ConfigureAwait(false)),
            AgentFindings = await ownFindings.ConfigureAwait(false),
            Agent = await agent.ConfigureAwait(false),
            AgentMembers = WithoutSource(await members.ConfigureAwait(false), migration),
            BareNodes = OfServers(await nodes.ConfigureAwait(false)),
            Migration = migration,
            Services = OfServers(await services.ConfigureAwait(false)),
            CriticalChecks = OfServers(await checks.ConfigureAwait(false)),
            Tokens = OfServers(await tokens.ConfigureAwait(false)),
            Autopilot = OfServers(await autopilot.ConfigureAwait(false)),
            Now = time.GetUtcNow(),
        };

        Observed<T> OfServers<T>(Observed<T> read)
            where T : class => agentKnowsToken && read.Gap == Gap.UnknownToken ? read with { Gap = Gap.RecoveryToken } : read;
    }

    /// <summary>Each server reports about itself, so the age of the responding server's data does not matter.</summary>
    public async Task<Observed<ClusterOverview>> ReadClusterAsync()
    {
        JsonTypeInfo<ClusterOverview> type = OverviewJsonContext.Default.ClusterOverview;
        var read = new AgentRead(ClusterOverview.Path, OperatorRead, OverviewEndpoints.ProbeLost);
        Observed<ClusterOverview> cluster = await ReadAsync(read, type).ConfigureAwait(false);
        if (cluster.Value is { IsInDoubt: true })
        {
            Observed<ClusterOverview> second =
                await ReadAsync(read with { Flags = [.. read.Flags, OverviewEndpoints.Patient] }, type).ConfigureAwait(false);
            cluster = second.HasValue ? second : cluster;
        }

        return cluster.HasValue ? new(cluster.Value) : cluster;
    }

    public void Dispose() => _deadline.Dispose();

    /// <summary>During a migration, the servers that name no release are HashiCorp's, and say nothing about our quorum.</summary>
    private static Observed<List<AgentMember>> WithoutSource(Observed<List<AgentMember>> members, Observed<MigrationStatus>? migration)
    {
        return migration is null ? members : members with { Value = members.Value?.FindAll(IsClientOrOurs) };

        static bool IsClientOrOurs(AgentMember member) =>
            member.Tags.GetValueOrDefault("role") != ConsulTags.ServerRole || member.Tags.ContainsKey(ConsulTags.ReleaseTag);
    }

    private async Task<Observed<MigrationStatus>?> ReadMigrationAsync(Task<Observed<List<AgentMember>>> members)
    {
        List<AgentMember> known = (await members.ConfigureAwait(false)).Value ?? [];
        if (!known.Exists(static member => member.Status == (int)MemberStatus.Alive && member.Tags.ContainsKey(ConsulTags.MigrationTag)))
        {
            return null;
        }

        JsonTypeInfo<MigrationStatus> type = MigrationJsonContext.Default.MigrationStatus;
        return await ReadAsync(new(MigrationStatus.Path, OperatorRead, Stale), type).ConfigureAwait(false);
    }

    /// <summary>Without a leader, the server would hold the request beyond the deadline.</summary>
    private async Task<Observed<Assessment>> ReadLeaderFindingsAsync(Task<Observed<string>> leader, bool expectsLeader)
    {
        const string Path = "operator/findings";
        if ((await leader.ConfigureAwait(false)).Value is not { Length: 0 })
        {
            return await ReadFindingsAsync(Path, OperatorRead).ConfigureAwait(false);
        }

        if (expectsLeader)
        {
            // A server that is cut off from the leader never learns of it, so this read gets only a part of the time.
            using var brief = new Observer(reader, timeout / 5, time);
            if (await brief.ReadFindingsAsync(Path, OperatorRead).ConfigureAwait(false) is { HasValue: true } found)
            {
                return found;
            }
        }

        return new(null, new Gap(GapKind.Failed, "there is no leader"));
    }

    /// <summary>ACLs hide the names in findings but never a finding, so a filtered response is complete.</summary>
    private async Task<Observed<Assessment>> ReadFindingsAsync(string path, string permission)
    {
        Observed<Assessment> found = await ReadAsync(new(path, permission), OutcomeJson.Default.Assessment).ConfigureAwait(false);
        return found switch
        {
            { HasValue: true } => new(found.Value),
            { Gap.Kind: GapKind.Unsupported } => new(null, Gap.BeforeReports),
            _ => found,
        };
    }

    private Task<Observed<T>> ReadAsync<T>(AgentRead read, Func<GoJsonValue, T> decode)
        where T : class => ReadBodyAsync(read, body => decode(GoJsonParser.Parse(body)));

    private Task<Observed<T>> ReadAsync<T>(AgentRead read, JsonTypeInfo<T> type)
        where T : class => ReadBodyAsync(read, body => JsonSerializer.Deserialize(body, type) ?? throw new JsonException("it is null"));

    private async Task<Observed<T>> ReadBodyAsync<T>(AgentRead read, Func<byte[], T> decode)
        where T : class
    {
        try
        {
            Observed<byte[]> body = await reader.ReadAsync(read, _deadline.Token).WaitAsync(_deadline.Token).ConfigureAwait(false);
            return new(body.HasValue ? decode(body.Value) : null, body.Gap);
        }
        catch (OperationCanceledException)
        {
            return new(null, new Gap(GapKind.NoResponse, $"no response within {GoDuration.Format(timeout)}"));
        }
        catch (Exception failure) when (failure is GoJsonException or JsonException)
        {
            return new(null, Gap.Unreadable(failure.Message));
        }
    }
}
