using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Filtering;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Filter;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Server.Reading;

namespace K8sConsul.Server.ConfigEntries;

/// <summary>The reads of <c>/v1/connect/intentions</c>.</summary>
internal sealed class IntentionReadEndpoints(StateReader reader, bool allowsByDefault)
{
    private static readonly FilterSchema<Intention> _filter = new FilterSchema<Intention>()
        .Text("ID", static intention => intention.Id)
        .Text("Description", static intention => intention.Description)
        .Text("SourceNS", static intention => intention.SourceNs)
        .Text("SourceName", static intention => intention.SourceName)
        .Text("SourcePartition", static intention => intention.SourcePartition)
        .Text("SourcePeer", static intention => intention.SourcePeer)
        .Text("SourceType", static intention => intention.SourceType)
        .Text("DestinationNS", static intention => intention.DestinationNs)
        .Text("DestinationName", static intention => intention.DestinationName)
        .Text("DestinationPartition", static intention => intention.DestinationPartition)
        .Text("Action", static intention => intention.Action)
        .TextMap("Meta", static intention => intention.Meta)
        .Int("Precedence", static intention => intention.Precedence);

    public ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        Predicate<Intention>? keep = FilterSchemas.Bind(_filter, request);
        return reader.ReadAsync(
            request,
            static (state, watches) => state.Whole.Intentions(watches),
            intentions => MeshResponses.ListOf(request, intentions, request.Authorizer.MayRead, keep),
            tellConsistency: false,
            cancellationToken);
    }

    public ValueTask<ApiResponse> ReadByIdAsync(ApiRequest request, CancellationToken cancellationToken) =>
        Uuid.Lookup(request.Argument) is { } error
            ? throw ApiRefusedException.BadRequest("Bad request: failed intention lookup: index error: " + error)
            : ReadOneAsync(request, (state, watches) => state.Whole.IntentionById(request.Argument, watches), cancellationToken);

    public ValueTask<ApiResponse> ReadExactAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        var key = IntentionKey.Of(request);

        // Before the lookup, so that the status does not reveal whether the intention exists.
        DemandRead(request, new Intention { SourceName = key.Source, SourcePeer = key.Peer, DestinationName = key.Destination });
        return ReadOneAsync(
            request,
            (state, watches) => (state.Whole.ConfigEntriesIndex, key.FindIn(state.Whole.ServiceIntentions(key.Destination, watches))),
            cancellationToken);
    }

    public ValueTask<ApiResponse> MatchAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        bool bySource = IntentionKey.Required(request, "by") switch
        {
            "source" => true,
            "destination" => false,
            _ => throw ApiRefusedException.Failed("'by' parameter must be one of 'source' or 'destination'"),
        };
        _ = IntentionKey.Required(request, "name");
        string[] names = [.. request.Query.All("name").Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        string[] services = Array.ConvertAll(names, IntentionKey.ServiceName);
        foreach (string service in services)
        {
            request.Authorizer.DemandIntentions(AclAccess.Read, service);
        }

        return reader.ReadAsync(
            request,
            (state, watches) => (state.Whole.ConfigEntriesIndex, Array.ConvertAll(services, service =>
                (bySource ? state.Whole.IntentionsFrom(service, watches) : state.Whole.IntentionsTo(service, watches)).Intentions)),
            matches => ApiResponse.Json(request, json => WriteMatches(json, names, matches)),
            tellConsistency: false,
            cancellationToken);
    }

    private static void WriteMatches(GoJsonWriter json, string[] names, IReadOnlyList<Intention>[] matches)
    {
        json.BeginObject();
        json.Items(names.Zip(matches), WriteMatch, matches.Sum(static intentions => intentions.Count * MeshResponses.ItemBytes));
        json.EndObject();
    }

    private static void WriteMatch(GoJsonWriter json, (string Name, IReadOnlyList<Intention> Intentions) match)
    {
        json.Name(match.Name);
        if (match.Intentions.Count == 0)
        {
            json.Null();
        }
        else
        {
            RecordJson.WriteList(json, match.Intentions, MeshResponses.WriteRecord);
        }
    }

    /// <summary>Needs no right for intentions: it tells only what a connection attempt would.</summary>
    public ValueTask<ApiResponse> CheckAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        var key = IntentionKey.Of(request);
        if (request.Query["source-type"] is not ("" or "consul") and var type)
        {
            throw ApiRefusedException.Failed($"unsupported SourceType: {GoText.Quote(type)}");
        }

        request.Authorizer.Demand(AclAccess.Read, AclResource.Service, key.Destination);
        IReadOnlyList<ServiceIntentionsEntry> entries = reader.Current.IntentionEntriesTo(key.Destination);
        SourceRules rules = IntentionSet.Find(key.Destination, entries, allowsByDefault, key.Source, key.Peer);
        return new(ApiResponse.Json(request, json =>
        {
            json.BeginObject();
            json.Name("Allowed"u8);
            json.Bool(rules.Connection.Allowed);
            if (request.Query.Has("explain"))
            {
                json.Name("DefaultAllow"u8);
                json.Bool(allowsByDefault);
            }

            json.EndObject();
        }));
    }

    private ValueTask<ApiResponse> ReadOneAsync(ApiRequest request, StateQuery<Intention?> query, CancellationToken cancellationToken) =>
        reader.ReadAsync(
            request,
            query,
            static intention => intention is null,
            intention =>
            {
                if (intention is null)
                {
                    return ApiResponse.Text(404, "Intention not found");
                }

                DemandRead(request, intention);
                return MeshResponses.Of(request, intention);
            },
            tellConsistency: false,
            cancellationToken);

    private static void DemandRead(ApiRequest request, Intention intention)
    {
        if (!request.Authorizer.MayRead(intention))
        {
            throw AclDenial.Refusal(request.Authorizer, AclAccess.Read, AclResource.Intention);
        }
    }
}
