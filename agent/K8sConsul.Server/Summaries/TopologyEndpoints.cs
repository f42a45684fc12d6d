using System.Globalization;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Server.ConfigEntries;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Settings;
using K8sConsul.State;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Summaries;

/// <summary>The mesh's endpoints below <c>/v1/internal/ui</c>. Their routes demand <c>service:read</c> for the name in the path.</summary>
internal sealed class TopologyEndpoints(StateReader reader, string datacenter, MeshOptions mesh)
{
    public ValueTask<ApiResponse> TopologyAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string service = NameOf(request, "service");
        if (!request.Query.Has("kind"))
        {
            throw ApiRefusedException.BadRequest("Missing service kind");
        }

        if (request.Query["kind"] is not ("" or ServiceKinds.IngressGateway or ServiceKinds.ApiGateway) and var kind)
        {
            throw ApiRefusedException.BadRequest($"Unsupported service kind {GoText.Quote(kind)}");
        }

        return ReadAsync(
            request, view => ApiResponse.Json(request, json => WriteTopology(json, service, view, request.Authorizer)), cancellationToken);
    }

    public ValueTask<ApiResponse> GatewayServicesAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string gateway = NameOf(request, "gateway");
        return ReadAsync(request, view => ApiResponse.Json(request, json => WriteGatewayServices(json, gateway, view)), cancellationToken);
    }

    public ValueTask<ApiResponse> GatewayIntentionsAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string gateway = NameOf(request, "gateway");
        return ReadAsync(
            request,
            view =>
            {
                HashSet<string> linked = [.. view.Whole.GatewayServices(gateway).Services.Select(static link => link.Service)];
                if (linked.Count > 0)
                {
                    linked.Add(MeshNames.Wildcard);
                }

                return MeshResponses.ListOf(request, view.Whole.IntentionsOf(linked), request.Authorizer.MayRead, filter: null);
            },
            cancellationToken);
    }

    private static string NameOf(ApiRequest request, string what) =>
        request.Argument.Length > 0 ? request.Argument : throw ApiRefusedException.BadRequest($"Missing {what} name");

    private ValueTask<ApiResponse> ReadAsync(ApiRequest request, Rendering<StateView> render, CancellationToken cancellationToken) =>
        reader.ReadAsync(request, WatchCatalogAndEntries, render, tellConsistency: false, cancellationToken);

    private static (ulong Index, StateView View) WatchCatalogAndEntries(StateView view, WatchSet? watches)
    {
        StateSnapshot state = view.Whole;
        return (Math.Max(state.HealthIndex(watches), state.ConfigEntries(string.Empty, watches).Index), view);
    }

    private static Dictionary<string, ServiceSummary> Summaries(StateView view, IEnumerable<string> services)
    {
        HashSet<string> names = new(services, StringComparer.Ordinal);
        IEnumerable<HealthRecord> instances = names
            .SelectMany(name => view.ServiceHealth(name, watches: null).Instances.Concat(view.ConnectHealth(name, watches: null).Instances))
            .DistinctBy(static instance => (instance.Node.Node, instance.Service.Id));
        return ServiceSummary.Of(instances, view.Whole)
            .UnionBy(names.Select(static name => new ServiceSummary(name)), static summary => summary.Name, StringComparer.Ordinal)
            .ToDictionary(static summary => summary.Name, StringComparer.Ordinal);
    }

    private static void WriteHealth(GoJsonWriter json, string service, StateView view)
    {
        if (ServiceRow.Of(service, view) is { } row)
        {
            ServiceRow.WriteHealth(json, row);
        }
    }

    private void WriteTopology(GoJsonWriter json, string service, StateView view, Authorizer authorizer)
    {
        var topology = new ServiceTopology(view.Whole, datacenter, mesh.AllowsByDefault);
        List<TopologyEdge> upstreams = [.. topology.UpstreamsOf(service)];
        List<TopologyEdge> callers = [.. topology.CallersOf(service)];
        int hidden = upstreams.RemoveAll(IsHidden) + callers.RemoveAll(IsHidden);
        Dictionary<string, ServiceSummary> summaries = Summaries(
            view, [service, .. upstreams.Select(static edge => edge.Destination), .. callers.Select(static edge => edge.Caller)]);
        json.BeginObject();
        json.Name("Protocol"u8);
        json.String(view.Whole.ConfigEntryView().ProtocolOf(service));
        json.Name("TransparentProxy"u8);
        json.Bool(summaries[service].HasTransparentProxy);
        if (summaries[service].HasGateway)
        {
            json.Name("ConnectedWithGateway"u8);
            json.Bool(true);
        }

        json.Name("Upstreams"u8);
        RecordJson.WriteList(json, upstreams, (writer, edge) => WriteNeighbor(writer, summaries[edge.Destination], edge, view));
        json.Name("Downstreams"u8);
        RecordJson.WriteList(json, callers, (writer, edge) => WriteNeighbor(writer, summaries[edge.Caller], edge, view));
        json.Name("FilteredByACLs"u8);
        json.Bool(hidden > 0 || view.IsFilteredByAcls);
        json.EndObject();

        bool IsHidden(TopologyEdge edge) =>
            !view.SeesService(edge.Caller)
            || !view.SeesService(edge.Destination)
            || (edge is { Source: ServiceTopology.SpecificIntention, Intention: { } intention } && !authorizer.MayRead(intention));
    }

    private void WriteNeighbor(GoJsonWriter json, ServiceSummary summary, TopologyEdge edge, StateView view)
    {
        json.BeginObject();
        SummaryEndpoints.WriteFields(json, summary, gatewayAddresses: []);
        WriteHealth(json, summary.Name, view);
        json.Name("Datacenter"u8);
        json.String(datacenter);
        json.Name("Source"u8);
        json.String(edge.Source);
        json.Name("Intention"u8);
        json.BeginObject();
        json.Name("DefaultAllow"u8);
        json.Bool(mesh.AllowsByDefault);
        json.Name("Allowed"u8);
        json.Bool(edge.Rules.Connection.Allowed);
        json.Name("HasPermissions"u8);
        json.Bool(edge.Rules.HasPermissions);
        json.Name("ExternalSource"u8);
        json.String(edge.Intention?.Meta.GetValueOrDefault("external-source") ?? string.Empty);
        json.Name("HasExact"u8);
        json.Bool(edge.Intention is { SourceName: not MeshNames.Wildcard, DestinationName: not MeshNames.Wildcard });
        json.EndObject();
        json.EndObject();
    }

    private void WriteGatewayServices(GoJsonWriter json, string gateway, StateView view)
    {
        ILookup<string, GatewayService> linked = view.Whole.GatewayServices(gateway).Services
            .Where(link => view.SeesService(link.Service))
            .ToLookup(static link => link.Service, StringComparer.Ordinal);
        string[] names = [.. linked.Select(static links => links.Key).Order(StringComparer.Ordinal)];
        Dictionary<string, ServiceSummary> summaries = Summaries(view, names);
        RecordJson.WriteList(json, names, (writer, name) =>
        {
            writer.BeginObject();
            SummaryEndpoints.WriteFields(writer, summaries[name], [.. linked[name].SelectMany(AddressesOf)]);
            WriteHealth(writer, name, view);
            writer.EndObject();
        });
    }

    private IEnumerable<string> AddressesOf(GatewayService link) => link.Listener is { Port: var port }
        ? (link.Hosts.Count > 0 ? link.Hosts : DefaultHostsOf(link.Service))
            .Select(host => string.Create(CultureInfo.InvariantCulture, $"{host}:{port}"))
        : [];

    /// <summary>The alternative domain is empty unless it is configured.</summary>
    private IEnumerable<string> DefaultHostsOf(string service) => mesh.Domains
        .Select(static domain => domain.TrimEnd('.'))
        .Where(static domain => domain.Length > 0)
        .Select(domain => $"{service}.ingress.{datacenter}.{domain}");
}
