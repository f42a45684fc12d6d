using System.Buffers;
using System.Globalization;
using System.Net;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Reading;
using K8sConsul.State;
using K8sConsul.State.Records;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.PreparedQueries;

/// <summary>Executes prepared queries: here, and where nothing is found here, in one datacenter after the other.</summary>
/// <param name="reader">The own state.</param>
/// <param name="authorizers">What a query's own token grants.</param>
/// <param name="cluster">Takes the calls for other datacenters.</param>
/// <param name="datacenters">The others, from near to far.</param>
/// <param name="datacenter">The own one.</param>
/// <param name="shuffle">Brings instances into an order by chance.</param>
/// <param name="logger">Told of datacenters that failed to answer.</param>
public sealed partial class QueryExecutor(
    StateReader reader,
    Func<string, CancellationToken, ValueTask<Authorizer?>> authorizers,
    IClusterApi cluster,
    IDatacenters datacenters,
    string datacenter,
    Action<HealthRecord[]> shuffle,
    ILogger<QueryExecutor> logger)
{
    /// <summary>Takes a query's definition and executes it without going on to further datacenters. Servers ask it of those of other datacenters.</summary>
    public const string RemotePath = "/v1/internal/query/execute";

    private const int NoContent = 204;

    /// <summary>In calls between datacenters: how many were asked, this one included. The answer goes to the client as it is.</summary>
    private const string FailoversParameter = "failovers";

    private const string ForwardedFor = "x-forwarded-for";
    private const string AgentAsSource = "_agent";
    private const string AddressAsSource = "_ip";

    /// <summary>Answers with the instances that a query finds.</summary>
    /// <param name="query">No template any more.</param>
    internal async ValueTask<ApiResponse> ExecuteAsync(ApiRequest request, PreparedQueryRecord query, CancellationToken cancellationToken)
    {
        (int limit, bool isConnect) = Parse(request);
        (StateSnapshot state, ReadFreshness now) = reader.TakeState();
        ReadMeta meta = StateReader.Meta(state, index: 1, ReadOptions.Parse(request), tellConsistency: true, now);
        Authorizer authorizer = request.Authorizer;
        if (query.Token.Length > 0)
        {
            authorizer = await authorizers(query.Token, cancellationToken).ConfigureAwait(false)
                ?? throw new ApiRefusedException(403, AclDenial.NotFound, withReadMeta: true) { Code = RefusalCode.TokenNotFound };
        }

        var view = new StateView(state, authorizer);
        HealthRecord[] found = InstanceSearch.Find(view, query.Service, isConnect);
        shuffle(found);
        found = InstanceSearch.SortFrom(state, SourceOf(request, query, state), found);
        meta = meta with { IsFilteredByAcls = view.IsFilteredByAcls };
        if (found.Length == 0)
        {
            return await FailOverAsync(request, query, isConnect, limit, meta, cancellationToken).ConfigureAwait(false);
        }

        found = Limited(found, limit);
        return request.AcceptsResult
            ? new ApiResponse { Result = new LocalQueryResult(datacenter, query.Service.Service, query.Dns.Ttl, found) }.WithMeta(meta)
            : Answer(request, query, found, failovers: 0, meta);
    }

    /// <summary>For a server of another datacenter, whose client's token says what may be seen. Without an instance the answer is empty.</summary>
    internal ValueTask<ApiResponse> ExecuteForOthersAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        (int limit, bool isConnect) = Parse(request);
        int failovers = NumberOf(request, FailoversParameter);
        PreparedQueryRecord query = PreparedQueryBody.Read(request);
        (StateSnapshot state, ReadFreshness now) = reader.TakeState();
        ReadMeta meta = StateReader.Meta(state, index: 1, ReadOptions.Parse(request), tellConsistency: true, now);
        HealthRecord[] found = InstanceSearch.Find(new StateView(state, request.Authorizer), query.Service, isConnect);
        shuffle(found);
        return ValueTask.FromResult(found.Length == 0 ? ApiResponse.EmptyWithStatus(NoContent) : Answer(request, query, Limited(found, limit), failovers, meta));
    }

    private async ValueTask<ApiResponse> FailOverAsync(
        ApiRequest request, PreparedQueryRecord query, bool isConnect, int limit, ReadMeta meta, CancellationToken cancellationToken)
    {
        FailoverTarget last = new(Peer: string.Empty, datacenter);
        int failovers = 0;
        foreach (FailoverTarget target in FailoverTargets(query.Service.Failover))
        {
            failovers++;
            ApiResponse answer = await (target.Peer.Length > 0
                ? AskPeerAsync(target)
                : cluster.InvokeAsync(CallFor(target.Datacenter, request, query, isConnect, limit, failovers), cancellationToken))
                .ConfigureAwait(false);
            if (answer.Status == 200)
            {
                return answer;
            }

            if (answer.Status == NoContent)
            {
                last = target;
            }
            else
            {
                LogFailed(target.Peer.Length > 0 ? "peer " + target.Peer : target.Datacenter, query.Service.Service, answer.Status);
            }

            answer.Dispose();
        }

        return Answer(request, query, [], last, failovers, meta);

        // Peers execute no queries: they list the instances, and the query is applied here.
        async ValueTask<ApiResponse> AskPeerAsync(FailoverTarget peer)
        {
            // A result cannot tell its caller which roots and server name lead to a peer's mesh instances.
            if (isConnect || query.Service.Connect)
            {
                return ApiResponse.EmptyWithStatus((int)HttpStatusCode.BadRequest);
            }

            using ApiResponse listed =
                await cluster.InvokeAsync(PeerInstances.Request(peer.Peer, request, query), cancellationToken).ConfigureAwait(false);
            if (listed.Status != 200 || PeerInstances.Parse(listed.Body.Span, peer.Peer) is not { } instances)
            {
                return ApiResponse.EmptyWithStatus(listed.Status == 200 ? (int)HttpStatusCode.BadGateway : listed.Status);
            }

            HealthRecord[] found = InstanceSearch.Matching(instances, query.Service);
            shuffle(found);
            return found.Length == 0
                ? ApiResponse.EmptyWithStatus(NoContent)
                : Answer(request, query, Limited(found, limit), peer, failovers, meta);
        }
    }

    /// <summary>The nearest ones, then those that are named; each once, and no datacenter that nobody knows.</summary>
    private IEnumerable<FailoverTarget> FailoverTargets(QueryFailover failover)
    {
        if (failover.IsSame(QueryFailover.Empty))
        {
            return [];
        }

        string[] others = [.. datacenters.Names.Where(name => !string.Equals(name, datacenter, StringComparison.Ordinal))];
        return others.Take(failover.NearestN)
            .Concat(failover.Datacenters ?? [])
            .Select(static name => new FailoverTarget(Peer: string.Empty, name))
            .Concat(failover.Targets ?? [])
            .Where(target => target.Peer.Length > 0 || others.Contains(target.Datacenter, StringComparer.Ordinal))
            .Distinct();
    }

    /// <summary>The query's token goes in place of the caller's, so that nothing secret stands in the body.</summary>
    private static ApiRequest CallFor(string target, ApiRequest request, PreparedQueryRecord query, bool isConnect, int limit, int failovers)
    {
        List<KeyValuePair<string, string>> parameters =
        [
            new("dc", target),
            new(FailoversParameter, failovers.ToString(CultureInfo.InvariantCulture)),
            new("limit", limit.ToString(CultureInfo.InvariantCulture)),
            new("connect", isConnect ? "true" : "false"),
            .. request.Query.Parameters.Where(static parameter => parameter.Key is "stale" or "consistent" or "max_stale"),
        ];
        var body = new ArrayBufferWriter<byte>();

        // The other datacenter does not fail over, and its release may not know all options for that.
        PreparedQueryRecord sent = query with { Token = string.Empty, Service = query.Service with { Failover = QueryFailover.Empty } };
        ApiFields.Write(new GoJsonWriter(body, pretty: false), sent, JsonForm.ForOlderReaders);
        return new ApiRequest
        {
            Method = "POST",
            Path = RemotePath,
            Query = ApiQuery.Of(parameters),
            Body = body.WrittenMemory,
            Token = query.Token.Length > 0 ? query.Token : request.Token,
            Pretty = request.Pretty,
            Source = request.Source,
        };
    }

    private ApiResponse Answer(ApiRequest request, PreparedQueryRecord query, HealthRecord[] found, int failovers, ReadMeta meta) =>
        Answer(request, query, found, new FailoverTarget(Peer: string.Empty, datacenter), failovers, meta);

    private static ApiResponse Answer(
        ApiRequest request, PreparedQueryRecord query, HealthRecord[] found, FailoverTarget where, int failovers, ReadMeta meta) =>
        ApiResponse.Json(
            request,
            json => PreparedQueryJson.WriteFound(json, query, WanAddresses.For(request, found, WanAddresses.Of), where, failovers, meta)).WithMeta(meta);

    private static HealthRecord[] Limited(HealthRecord[] found, int limit) => limit > 0 && found.Length > limit ? found[..limit] : found;

    /// <summary>The node to sort from: the caller's choice, else the query's. Null for none.</summary>
    private string? SourceOf(ApiRequest request, PreparedQueryRecord query, StateSnapshot state) =>
        (request.Query["near"] is { Length: > 0 } asked ? asked : query.Service.Near) switch
        {
            "" => null,

            // Distances are known within a datacenter only.
            AgentAsSource => string.Equals(request.Source.Datacenter, datacenter, StringComparison.Ordinal) ? request.Source.Node : null,
            AddressAsSource => NodeAt(state, ClientAddressOf(request)),
            string node => node,
        };

    private static string? NodeAt(StateSnapshot state, string address) =>
        state.NodesAt(address).FirstOrDefault(node => string.Equals(node.Address, address, StringComparison.Ordinal))?.Node;

    /// <summary>Behind a proxy, whom that speaks for.</summary>
    private static string ClientAddressOf(ApiRequest request) =>
        IPAddress.TryParse(request.Headers.GetValueOrDefault(ForwardedFor, string.Empty).Split(',')[0].Trim(), out IPAddress? client)
            ? client.ToString()
            : request.Source.ClientAddress;

    private static (int Limit, bool IsConnect) Parse(ApiRequest request)
    {
        _ = ReadOptions.Parse(request);
        int limit = NumberOf(request, "limit");
        string connect = request.Query["connect"];
        bool isConnect = false;
        return connect.Length == 0 || GoNumber.TryParseBool(connect, out isConnect)
            ? (limit, isConnect)
            : throw ApiRefusedException.Failed("Error parsing 'connect' value: " + GoNumber.BoolError(connect));
    }

    private static int NumberOf(ApiRequest request, string parameter)
    {
        string text = request.Query[parameter];
        if (text.Length == 0)
        {
            return 0;
        }

        return GoNumber.ParseDecimalInt(text, out long number) switch
        {
            NumberOutcome.Parsed => (int)Math.Clamp(number, int.MinValue, int.MaxValue),
            NumberOutcome.OutOfRange => throw Bad("value out of range"),
            _ => throw Bad("invalid syntax"),
        };

        ApiRefusedException Bad(string why) => ApiRefusedException.Failed($"Bad {parameter}: strconv.Atoi: parsing {GoText.Quote(text)}: {why}");
    }

    [LoggerMessage(1261, LogLevel.Warning, "cannot execute a prepared query in another datacenter: datacenter={Datacenter} service={Service} status={Status}")]
    private partial void LogFailed(string datacenter, string service, int status);
}
