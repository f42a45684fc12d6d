using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Cli.Hints;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.Outcomes;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Relaying;
using ConsulTags = K8sConsul.Gossip.ConsulTags;

namespace K8sConsul.Cli.Commands.Status;

/// <summary>
/// Reads from one agent in parallel and within one deadline. Only the findings need a leader, and a read that fails becomes a gap.
/// </summary>
internal sealed class Observer(ConsulClient client, TimeSpan timeout, TimeProvider time) : IDisposable
{
    private const int BodyBytesMax = 64 * 1024 * 1024;

    private static readonly QueryOptions _stale = new() { AllowStale = true };

    private readonly CancellationTokenSource _deadline = new(timeout, time);

    public async Task<Observations> ObserveAsync()
    {
        Observations first = await ObserveOnceAsync().ConfigureAwait(false);
        if (!MayHaveMetElection(first))
        {
            return first;
        }

        Observations second = await ObserveOnceAsync().ConfigureAwait(false);
        return _deadline.IsCancellationRequested ? first : second;
    }

    /// <summary>There is a leader now, but a read has failed or was stale.</summary>
    private static bool MayHaveMetElection(Observations seen)
    {
        Gap?[] gaps = [seen.LeaderFindings.Gap, seen.BareNodes.Gap, seen.Services.Gap, seen.Tokens.Gap];
        return seen.LeaderStatus().HasValue && Array.Exists(gaps, static gap => gap?.Kind == GapKind.Failed);
    }

    private async Task<Observations> ObserveOnceAsync()
    {
        // The version needs no token and no server, so it shows whether the agent itself responds.
        Task<Observed<GoJsonValue>> version = ReadAsync("agent/version", flag: "", "no permission", static json => json);

        // A client agent moves a hanging server to the end of its list when the probe times out. The other reads would wait for it.
        Task<Observed<string>> leader = ReadAsync("status/leader", "probe", "no permission", static json => json.Text);
        await ((Task)leader).WaitAsync(timeout / 2, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        Task<Observed<ClusterOverview>> cluster = ReadClusterAsync();
        Task<Observed<Assessment>> findings = ReadLeaderFindingsAsync(leader);
        Task<Observed<Assessment>> ownFindings = ReadFindingsAsync("agent/findings", "agent:read");
        Task<Observed<AgentReport>> agent = ReadAsync("agent/status", flag: "", "agent:read", AgentReportJsonContext.Default.AgentReport);
        Task<Observed<List<AgentMember>>> members = SendAsync<List<AgentMember>>(AgentApi.Members(string.Empty, wan: false)!, "node:read");
        Task<Observed<List<CatalogNode>>> nodes =
            SendAsync(CatalogApi.Nodes(_stale with { Filter = "TaggedAddresses is empty" }), "node:read");
        Task<Observed<CatalogOverview>> services =
            ReadAsync("internal/ui/catalog-overview", "stale", "operator:read", CatalogOverview.Of);
        Task<Observed<List<HealthCheck>>> checks = SendAsync(HealthApi.State(HealthCheck.Critical, _stale), "service:read");
        Task<Observed<List<AclToken>>> tokens = SendAsync(AclApi.Tokens(_stale), "acl:read");
        Task<Observed<AutopilotSettings>> autopilot =
            ReadAsync("operator/autopilot/configuration", "stale", "operator:read", AutopilotSettings.Of);
        Observed<MigrationStatus>? migration = await ReadMigrationAsync(members).ConfigureAwait(false);
        return new Observations
        {
            Unreachable = (await version.ConfigureAwait(false)).Gap is { Kind: GapKind.NoResponse } gap ? gap : null,
            Leader = await leader.ConfigureAwait(false),
            Cluster = await cluster.ConfigureAwait(false),
            LeaderFindings = await findings.ConfigureAwait(false),
            AgentFindings = await ownFindings.ConfigureAwait(false),
            Agent = await agent.ConfigureAwait(false),
            AgentMembers = WithoutSource(await members.ConfigureAwait(false), migration),
            BareNodes = await nodes.ConfigureAwait(false),
            Migration = migration,
            Services = await services.ConfigureAwait(false),
            CriticalChecks = await checks.ConfigureAwait(false),
            Tokens = await tokens.ConfigureAwait(false),
            Autopilot = await autopilot.ConfigureAwait(false),
            Now = time.GetUtcNow(),
        };
    }

    /// <summary>Each server reports about itself, so the age of the responding server's data does not matter.</summary>
    public async Task<Observed<ClusterOverview>> ReadClusterAsync()
    {
        JsonTypeInfo<ClusterOverview> type = OverviewJsonContext.Default.ClusterOverview;
        Observed<ClusterOverview> cluster = await ReadAsync(ClusterOverview.Path, flag: "", "operator:read", type).ConfigureAwait(false);
        if (cluster.Value is { IsInDoubt: true })
        {
            Observed<ClusterOverview> second =
                await ReadAsync(ClusterOverview.Path, OverviewEndpoints.Patient, "operator:read", type).ConfigureAwait(false);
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
        return await ReadAsync(MigrationStatus.Path, "stale", "operator:read", type).ConfigureAwait(false);
    }

    /// <summary>Without a leader, the server would hold the request beyond the deadline.</summary>
    private async Task<Observed<Assessment>> ReadLeaderFindingsAsync(Task<Observed<string>> leader)
    {
        if ((await leader.ConfigureAwait(false)).Value is { Length: 0 })
        {
            return new(null, new Gap(GapKind.Failed, "there is no leader"));
        }

        return await ReadFindingsAsync("operator/findings", "operator:read").ConfigureAwait(false);
    }

    /// <summary>ACLs hide the names in findings but never a finding, so a filtered response is complete.</summary>
    private async Task<Observed<Assessment>> ReadFindingsAsync(string path, string permission)
    {
        Observed<Assessment> found = await ReadAsync(path, flag: "", permission, OutcomeJson.Default.Assessment).ConfigureAwait(false);
        return found switch
        {
            { HasValue: true } => new(found.Value),
            { Gap.Kind: GapKind.Unsupported } => new(null, Gap.BeforeReports),
            _ => found,
        };
    }

    private Task<Observed<T>> SendAsync<T>(ConsulRequest<T> request, string permission)
        where T : class => ObserveAsync(client.SendAsync(request, _deadline.Token).AsTask(), permission);

    private Task<Observed<T>> ReadAsync<T>(string path, string flag, string permission, Func<GoJsonValue, T> read)
        where T : class => ReadBodyAsync(path, flag, permission, body => read(GoJsonParser.Parse(body)));

    private Task<Observed<T>> ReadAsync<T>(string path, string flag, string permission, JsonTypeInfo<T> type)
        where T : class =>
        ReadBodyAsync(path, flag, permission, body => JsonSerializer.Deserialize(body, type) ?? throw new JsonException("it is null"));

    private Task<Observed<T>> ReadBodyAsync<T>(string path, string flag, string permission, Func<byte[], T> read)
        where T : class
    {
        return ObserveAsync(GetAsync(), permission);

        async Task<ConsulReply<T>> GetAsync()
        {
            using ConsulStream response = await client.OpenAsync(RawApi.Get(path, flag), _deadline.Token).ConfigureAwait(false);
            byte[] body = await BoundedRead.ToEndAsync(response.Body, BodyBytesMax, _deadline.Token).ConfigureAwait(false);
            return new ConsulReply<T>(read(body), response.Meta);
        }
    }

    private async Task<Observed<T>> ObserveAsync<T>(Task<ConsulReply<T>> sending, string permission)
        where T : class
    {
        try
        {
            ConsulReply<T> reply = await sending.WaitAsync(_deadline.Token).ConfigureAwait(false);
            return new(reply.Value, reply.Value is null ? new Gap(GapKind.Failed, "the response is empty") : GapOf(reply.Meta, permission));
        }
        catch (OperationCanceledException)
        {
            return new(null, new Gap(GapKind.NoResponse, $"no response within {GoDuration.Format(timeout)}"));
        }
        catch (ConsulException failure)
        {
            return new(null, GapOf(failure, permission));
        }
        catch (Exception failure)
            when (failure is GoJsonException or JsonException or IOException or InvalidDataException or HttpRequestException)
        {
            return new(null, new Gap(GapKind.Failed, $"the response cannot be read: {failure.Message}"));
        }
    }

    private static Gap? GapOf(QueryMeta meta, string permission)
    {
        if (meta.IsFilteredByAcls)
        {
            return Gap.Denied($"{permission} for some names");
        }

        // Only reads of the replicated state have an index.
        bool isStale = meta.LastIndex > 0 && (!meta.KnownLeader || meta.LastContact > Observations.AgeMax);
        return isStale ? new Gap(GapKind.Failed, "the data may be out of date") : null;
    }

    private static Gap GapOf(ConsulException failure, string permission) => failure switch
    {
        { StatusCode: 0 } => new Gap(GapKind.NoResponse, failure.Message)
        {
            NextStep = ErrorHints.For(failure.Message, canReadStale: false),
        },
        { Code: RefusalCode.PermissionDenied } => Gap.Denied(permission),
        { Code: RefusalCode.TokenNotFound } => new Gap(GapKind.Denied, "the token does not exist or has expired"),
        { StatusCode: 401 } => new Gap(GapKind.Disabled, "ACLs are disabled"),
        { StatusCode: 404 } => Gap.OlderRelease("the agent"),
        { Body.Length: > 0 } => new Gap(GapKind.Failed, failure.Body) { NextStep = ErrorHints.ForAgentTls(failure.Body) },
        _ => new Gap(GapKind.Failed, failure.Message),
    };
}
