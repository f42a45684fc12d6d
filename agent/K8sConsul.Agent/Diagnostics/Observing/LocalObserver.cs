using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Gossip;
using K8sConsul.Outcomes;
using K8sConsul.Server;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Relaying;
using K8sConsul.Server.Timelines;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>
/// Observes from inside an agent, without a token. A server reads its own state. A client agent asks only for the leader, so that
/// thousands of them cost the servers next to nothing.
/// </summary>
/// <param name="routes">Has the agent's route for its status.</param>
/// <param name="server">Null on clients.</param>
internal sealed class LocalObserver(
    ApiSource source, ApiRouter routes, IClusterApi cluster, ConsulServer? server, Func<MemberList> members, TimeProvider time)
{
    private static readonly Gap _elsewhere = new(GapKind.Disabled, "a server checks this");

    /// <summary>What the agent knows about itself and its proxies.</summary>
    public required Func<Assessment> OwnFindings { get; init; }

    public async Task<Observations> ObserveAsync(CancellationToken cancellationToken)
    {
        var seen = new Observations
        {
            Now = time.GetUtcNow(),
            Leader = await ReadLeaderAsync(cancellationToken).ConfigureAwait(false),
            Agent = await ReadAsync(routes, "agent/status", AgentReportJsonContext.Default.AgentReport, cancellationToken)
                .ConfigureAwait(false),
            AgentFindings = new(OwnFindings()),
            LeaderFindings = new(null, _elsewhere),
            Cluster = new(null, _elsewhere),
            AgentMembers = new(null, _elsewhere),
            BareNodes = new(null, _elsewhere),
            Services = new(null, _elsewhere),
            CriticalChecks = new(null, _elsewhere),
            Tokens = new(null, _elsewhere),
            Autopilot = new(null, _elsewhere),
        };
        return server is null ? seen : await AddStateAsync(seen, server, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The long lists come from the state, because their responses would be large and are mostly irrelevant here.</summary>
    private async Task<Observations> AddStateAsync(Observations seen, ConsulServer own, CancellationToken cancellationToken)
    {
        ApiRouter api = own.Api.Router;
        StateSnapshot state = own.Store.Current;
        seen = seen with
        {
            LeaderFindings = own.Raft.View.IsLeader
                ? await ReadAsync(api, "operator/findings", OutcomeJson.Default.Assessment, cancellationToken).ConfigureAwait(false)
                : seen.LeaderFindings,
            Cluster = await ReadAsync(api, ClusterOverview.Path, OverviewJsonContext.Default.ClusterOverview, cancellationToken)
                .ConfigureAwait(false),
            Migration = members().Find(source.Node)?.Tags.ContainsKey(ConsulTags.MigrationTag) == true
                ? await ReadAsync(api, MigrationStatus.Path, MigrationJsonContext.Default.MigrationStatus, cancellationToken)
                    .ConfigureAwait(false)
                : null,
        };
        if (own.Location.UsesSource)
        {
            return seen;
        }

        seen = seen with
        {
            Services = await ReadAsync(api, "internal/ui/catalog-overview", CatalogOverview.Of, cancellationToken).ConfigureAwait(false),
            AgentMembers = new(ServersInGossip()),
            BareNodes = new(BareNodesOf(state)),
            CriticalChecks = new(CriticalChecksOf(state)),
            Tokens = own.Authorizers.IsEnabled ? new(ExpiringTokensOf(state)) : seen.Tokens,
            Autopilot = new(new AutopilotSettings((long)(state.Autopilot?.MinQuorum ?? 0))),
        };
        if (!seen.NeedsDepartures)
        {
            return seen;
        }

        Observed<HealthHistory> history =
            await ReadAsync(api, Departures.Path, TimelineJsonContext.Default.HealthHistory, cancellationToken).ConfigureAwait(false);
        return seen with { Departures = new(history.Value!.Events, seen.Now) };
    }

    /// <summary>The overview of the cluster has all members, but not the tags of the servers.</summary>
    private List<AgentMember> ServersInGossip() =>
    [
        .. members().All.Where(static member => ServerParts.TryParse(member, out _)).Select(static member => new AgentMember
        {
            Name = member.Name,
            Status = (int)member.Status,
            Tags = member.Tags.ToDictionary(StringComparer.Ordinal),
        }),
    ];

    private static List<CatalogNode> BareNodesOf(StateSnapshot state) =>
    [
        .. state.NodeList(watches: null).Nodes
            .Where(static node => node.TaggedAddresses is not { Count: > 0 })
            .Select(static node => new CatalogNode { Node = node.Node }),
    ];

    private static List<HealthCheck> CriticalChecksOf(StateSnapshot state) =>
    [
        .. state.ChecksInState(HealthCheck.Critical).Checks
            .DistinctBy(static check => (check.ServiceName, IsMaintenance(check.CheckId), FailedNodeOf(check)))
            .Select(static check => new HealthCheck { Node = check.Node, CheckID = check.CheckId, ServiceName = check.ServiceName }),
    ];

    private static string? FailedNodeOf(CheckRecord check) =>
        check.CheckId is CheckRecord.SerfHealthId or HealthCheck.NodeMaintenanceId ? check.Node : null;

    private static bool IsMaintenance(string checkId) => checkId.StartsWith(HealthCheck.ServiceMaintenancePrefix, StringComparison.Ordinal);

    private static List<AclToken> ExpiringTokensOf(StateSnapshot state) =>
    [
        .. state.AclTokens().Tokens.Where(static token => token is { ExpirationTime: not null, AuthMethod.Length: 0 }).Select(
            static token => new AclToken
            {
                AccessorID = token.AccessorId,
                CreateTime = token.CreateTime.ToString("O", CultureInfo.InvariantCulture),
                ExpirationTime = token.ExpirationTime?.ToString("O", CultureInfo.InvariantCulture),
            }),
    ];

    private async Task<Observed<string>> ReadLeaderAsync(CancellationToken cancellationToken)
    {
        using ApiResponse response = await cluster.InvokeAsync(RequestFor("status/leader"), cancellationToken).ConfigureAwait(false);
        return response.Status switch
        {
            200 => new(GoJsonParser.Parse(response.Body.Span).Text),

            // A limit has refused the request, so it says nothing about the servers.
            429 or 403 => new(null, new Gap(GapKind.Denied, "the request was refused")),
            _ => new(null, new Gap(GapKind.Failed, Encoding.UTF8.GetString(response.Body.Span))),
        };
    }

    private async Task<Observed<T>> ReadAsync<T>(ApiRouter router, string path, JsonTypeInfo<T> type, CancellationToken cancellationToken)
        where T : class => new(JsonSerializer.Deserialize(await GetAsync(router, path, cancellationToken).ConfigureAwait(false), type));

    private async Task<Observed<T>> ReadAsync<T>(
        ApiRouter router, string path, Func<GoJsonValue, T> read, CancellationToken cancellationToken)
        where T : class => new(read(GoJsonParser.Parse(await GetAsync(router, path, cancellationToken).ConfigureAwait(false))));

    /// <summary>Calls the handler itself, which waits for no leader and counts against no limit.</summary>
    private async Task<byte[]> GetAsync(ApiRouter router, string path, CancellationToken cancellationToken)
    {
        ApiRequest request = RequestFor(path);
        request.Authorizer = Authorizer.Unlimited;
        ApiOperation operation = router.Find(request.Path, out _)!.Find(request.Method)!;
        using ApiResponse response = await operation.RunAsync(request, cancellationToken).ConfigureAwait(false);
        return response.Body.ToArray();
    }

    private ApiRequest RequestFor(string path) => new()
    {
        Method = "GET",
        Path = "/v1/" + path,
        Query = ApiQuery.Of([new("stale", string.Empty), new(OverviewEndpoints.Patient, string.Empty)]),
        Source = source,
    };
}
