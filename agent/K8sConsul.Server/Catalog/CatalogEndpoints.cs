using System.Net;
using K8sConsul.Api;
using K8sConsul.Api.Filtering;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Telemetry;
using K8sConsul.State.Commands;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Catalog;

/// <summary><c>/v1/catalog/…</c></summary>
public sealed class CatalogEndpoints(
    StateReader reader, ResponseCache cache, CatalogWriter writer, IDatacenters datacenters, string datacenter, ServerMetrics metrics)
{
    /// <summary>
    /// Finds the node or service that has the IP address that follows this path. Client agents use it for reverse DNS lookups. The HTTP
    /// port does not serve it.
    /// </summary>
    public const string AddressOwnerPath = "/v1/internal/address-owner/";

    /// <summary>Keeps a registration from overwriting the results of checks that the leader runs.</summary>
    internal Func<RegisterCommand, RegisterCommand> KeepResults { get; init; } = static command => command;

    internal async ValueTask<ApiResponse> RegisterAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        RegisterCommand command;
        string named;
        try
        {
            (command, named) = RegisterBody.Decode(request.Body.Span, datacenter);
        }
        catch (GoJsonException error)
        {
            throw RegisterBody.Refused(error);
        }

        if (IsOtherDatacenter(named))
        {
            return ApiResponse.ForwardTo(named);
        }

        RegisterBody.Validate(command);
        command = KeepResults(command);
        request.WaitsForGossip = writer.IsContested(command);
        return await WriteAsync(request, command, authorizer => authorizer.Register(command), cancellationToken).ConfigureAwait(false);
    }

    internal async ValueTask<ApiResponse> DeregisterAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        DeregisterCommand command;
        string named;
        try
        {
            (command, named) = RegisterBody.DecodeDeregister(request.Body.Span);
        }
        catch (GoJsonException error)
        {
            throw RegisterBody.Refused(error);
        }

        if (IsOtherDatacenter(named))
        {
            return ApiResponse.ForwardTo(named);
        }

        if (command.Node.Length == 0)
        {
            throw ApiRefusedException.Failed("Must provide node");
        }

        return await WriteAsync(request, command, authorizer => authorizer.Deregister(command), cancellationToken).ConfigureAwait(false);
    }

    private bool IsOtherDatacenter(string named) => named.Length > 0 && !string.Equals(named, datacenter, StringComparison.Ordinal);

    private async ValueTask<ApiResponse> WriteAsync(
        ApiRequest request, StateCommand command, Action<CatalogAuthorizer> authorize, CancellationToken cancellationToken)
    {
        CommandResult result = await writer.WriteAsync(request.Authorizer, command, Authorize, cancellationToken).ConfigureAwait(false);
        return result.Refused is { } reason ? ApiResponse.Text(500, reason) : ApiResponse.Json(request, value: true);

        IReadOnlyList<TxnError> Authorize(CatalogAuthorizer authorizer)
        {
            authorize(authorizer);
            return [];
        }
    }

    internal ValueTask<ApiResponse> DatacentersAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        _ = ReadOptions.ParseConsistency(request.Query);
        return ValueTask.FromResult(ApiResponse.Json(request, json => RecordJson.WriteTexts(json, datacenters.Names)));
    }

    internal ValueTask<ApiResponse> NodesAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        Predicate<NodeRecord>? keep = FilterSchemas.Bind(FilterSchemas.Node, request);
        IReadOnlyList<(string, string)> meta = NodeMetaFilter.Parse(request);
        string? near = NearSorting.Source(request);
        return reader.ReadSharedAsync(
            request,
            (state, watches) =>
            {
                (ulong index, RadixRange<NodeRecord> nodes) = state.NodeList(watches);
                var found = new List<NodeRecord>();
                foreach (NodeRecord node in nodes)
                {
                    if (NodeMetaFilter.Matches(node, meta) && (keep is null || keep(node)))
                    {
                        found.Add(node);
                    }
                }

                return (index, NearSorting.Sort(state.Whole, near, found, n => n.Node));
            },
            isAbsent: null,
            nodes => ApiResponse.Json(request, json => RecordJson.WriteList(json, WanAddresses.For(request, nodes, WanAddresses.Of), RecordJson.WriteNode)),
            tellConsistency: true,
            cancellationToken);
    }

    internal ValueTask<ApiResponse> ServicesAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        Predicate<CatalogRow>? keep = FilterSchemas.Bind(FilterSchemas.Catalog, request);
        IReadOnlyList<(string, string)> meta = NodeMetaFilter.Parse(request);
        bool isPlain = meta.Count == 0 && keep is null;

        // Only the index is needed to decide whether to wait, so the list is built with the response.
        return reader.ReadSharedAsync(
            request,
            (state, watches) => ((isPlain ? state.Whole.ServiceList(watches) : state.Whole.ServiceListByNodeMeta(watches)).Index, state),
            isAbsent: null,
            state => ServicesResponse(request, isPlain ? state.ServicesWithTags() : MatchingServices(state, meta, keep)),
            tellConsistency: true,
            cancellationToken);
    }

    private static ApiResponse ServicesResponse(ApiRequest request, IReadOnlyList<(string Name, IReadOnlyList<string> Tags)> services) =>
        ApiResponse.Json(request, json =>
        {
            json.BeginObject();
            json.Items(services, static (json, service) =>
            {
                json.Name(service.Name);
                RecordJson.WriteTexts(json, service.Tags);
            });
            json.EndObject();
        });

    /// <summary>A filter can test any field, so this visits every instance.</summary>
    private static List<(string Name, IReadOnlyList<string> Tags)> MatchingServices(
        StateView state, IReadOnlyList<(string, string)> meta, Predicate<CatalogRow>? keep)
    {
        var tags = new Dictionary<string, HashSet<string>>(StringComparer.Ordinal);
        foreach (ServiceRecord service in state.ServiceList(watches: null).Services)
        {
            // A filter must not reveal anything about a node that the token may not read.
            NodeRecord node = state.Whole.Node(service.Node)!;
            if (!NodeMetaFilter.Matches(node, meta)
                || keep?.Invoke(new(state.SeesNode(service.Node) ? node : NodeRecord.Empty, service)) == false)
            {
                continue;
            }

            if (!tags.TryGetValue(service.Service, out HashSet<string>? union))
            {
                union = new HashSet<string>(StringComparer.Ordinal);
                tags.Add(service.Service, union);
            }

            union.UnionWith(service.Tags);
        }

        return
        [
            .. tags.OrderBy(static service => service.Key, StringComparer.Ordinal)
                .Select(static service => (service.Key, (IReadOnlyList<string>)[.. service.Value.Order(StringComparer.Ordinal)])),
        ];
    }

    internal async ValueTask<ApiResponse> ServiceAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string name = request.RequireArgument("Missing service name");
        string[] tags = [.. request.Query.All("tag")];
        if (cache.Find(request) is { } cached)
        {
            metrics.CatalogService.Answered(name, tags, isFound: true);
            return cached;
        }

        ApiResponse response = await ListInstancesAsync(
            request, tags, (state, watches) => state.ServiceInstances(name, watches), metrics.CatalogService, cancellationToken).ConfigureAwait(false);
        cache.Add(request, response);
        return response;
    }

    internal ValueTask<ApiResponse> ConnectAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string name = request.RequireArgument("Missing service name");
        // A proxy has its own tags, so Consul ignores ?tag here.
        return ListInstancesAsync(request, tags: [], (state, watches) => state.ConnectInstances(name, watches), metrics.CatalogConnect, cancellationToken);
    }

    private ValueTask<ApiResponse> ListInstancesAsync(
        ApiRequest request, string[] tags, StateQuery<IEnumerable<ServiceRecord>> query, ServiceQueryMetrics counters, CancellationToken cancellationToken)
    {
        Predicate<CatalogRow>? keep = FilterSchemas.Bind(FilterSchemas.Catalog, request);
        IReadOnlyList<(string, string)> meta = NodeMetaFilter.Parse(request);
        string? near = NearSorting.Source(request);
        string[] wanted = Tags.Distinct(tags);
        var read = new StateRead<IReadOnlyList<CatalogRow>>(
            (state, watches) =>
            {
                (ulong index, IEnumerable<ServiceRecord> services) = query(state, watches);
                CentralConfig? central = CentralConfig.IfRequested(request, state.Whole, watches, ref index);
                var rows = new List<CatalogRow>();
                foreach (ServiceRecord service in services)
                {
                    NodeRecord node = state.Whole.Node(service.Node)!;
                    var row = new CatalogRow(node, central?.Merge(service) ?? service);
                    if (Tags.All(service, wanted) && NodeMetaFilter.Matches(node, meta) && (keep is null || keep(row)))
                    {
                        rows.Add(row);
                    }
                }

                return (index, NearSorting.Sort(state.Whole, near, rows, r => r.Node.Node));
            },
            rows =>
            {
                IReadOnlyList<CatalogRow> shown = WanAddresses.For(
                    request, rows, static row => new CatalogRow(WanAddresses.Of(row.Node), WanAddresses.Of(row.Service)));
                return ApiResponse.Json(request, json => RecordJson.WriteList(json, shown, static (j, r) => RecordJson.WriteCatalogService(j, r.Node, r.Service)));
            })
        {
            IsAbsent = static rows => rows.Count == 0,
            TellsConsistency = true,
            IsShared = true,
            OnResponse = rows => counters.Answered(request.Argument, tags, isFound: rows.Count > 0),
        };
        return reader.ReadAsync(request, read, cancellationToken);
    }

    internal ValueTask<ApiResponse> NodeAsync(ApiRequest request, CancellationToken cancellationToken) =>
        ListNodeAsync(
            request,
            (json, node, services) =>
            {
                if (node is null)
                {
                    json.Null();
                    return;
                }

                json.BeginObject();
                json.Name("Node"u8);
                RecordJson.WriteNode(json, node);
                json.Name("Services"u8);
                json.BeginObject();
                ServiceRecord[] sorted = [.. (services ?? []).OrderBy(static service => service.Id, StringComparer.Ordinal)];
                json.Items(sorted, static (json, service) =>
                {
                    json.Name(service.Id);
                    RecordJson.WriteNodeService(json, service);
                });
                json.EndObject();
                json.EndObject();
            },
            cancellationToken);

    internal ValueTask<ApiResponse> NodeServicesAsync(ApiRequest request, CancellationToken cancellationToken) =>
        ListNodeAsync(
            request,
            (json, node, services) =>
            {
                json.BeginObject();
                json.Name("Node"u8);
                if (node is null)
                {
                    json.Null();
                }
                else
                {
                    RecordJson.WriteNode(json, node);
                }

                json.Name("Services"u8);
                if (services is null)
                {
                    json.Null();
                }
                else
                {
                    RecordJson.WriteList(json, services, static (j, s) => RecordJson.WriteNodeService(j, s));
                }

                json.EndObject();
            },
            cancellationToken);

    private ValueTask<ApiResponse> ListNodeAsync(
        ApiRequest request, Action<GoJsonWriter, NodeRecord?, List<ServiceRecord>?> write, CancellationToken cancellationToken)
    {
        string name = request.RequireArgument("Missing node name");
        Predicate<ServiceRecord>? keep = FilterSchemas.Bind(FilterSchemas.Service, request);
        ulong knownIndex = ReadOptions.Parse(request).MinIndex;
        return reader.ReadAsync(
            request,
            (state, watches) =>
            {
                (ulong index, NodeRecord? node, RadixRange<ServiceRecord> services) = state.NodeServices(name, watches);
                if (node is null)
                {
                    // Consul reports index 1 for a missing node. A client that sends this index back already knows that the node is
                    // missing, so it waits for the node. Any other index may date from a time when the node existed.
                    return (knownIndex <= 1 ? 1 : index, (Node: null, Services: null));
                }

                if (request.WantsWanAddresses)
                {
                    node = WanAddresses.Of(node);
                }

                // The list is null if the node has no services, and empty if none of its services matches the filter.
                List<ServiceRecord>? kept = services.IsEmpty ? null : [];
                CentralConfig? central = CentralConfig.IfRequested(request, state.Whole, watches, ref index);
                foreach (ServiceRecord service in central is null ? services : services.Select(central.Merge))
                {
                    if (keep is null || keep(service))
                    {
                        kept!.Add(request.WantsWanAddresses ? WanAddresses.Of(service) : service);
                    }
                }

                return (index, (Node: (NodeRecord?)node, Services: kept));
            },
            found => found.Node is null,
            found => ApiResponse.Json(request, json => write(json, found.Node, found.Services)),
            tellConsistency: true,
            cancellationToken);
    }

    /// <summary>
    /// Responds with <c>{"Node":"name"}</c>, <c>{"Service":"name"}</c>, or <c>{}</c> if no node or service has the address.
    /// </summary>
    internal ValueTask<ApiResponse> AddressOwnerAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        if (!IPAddress.TryParse(request.Argument, out IPAddress? address))
        {
            throw ApiRefusedException.BadRequest("Invalid address");
        }

        (string Name, bool IsService)? owner = new StateView(reader.Current, request.Authorizer).OwnerOfAddress(address);
        return ValueTask.FromResult(ApiResponse.Json(request, json =>
        {
            json.BeginObject();
            if (owner is { } found)
            {
                json.Name(found.IsService ? "Service"u8 : "Node"u8);
                json.String(found.Name);
            }

            json.EndObject();
        }));
    }
}
