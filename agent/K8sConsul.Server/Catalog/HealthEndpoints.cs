using K8sConsul.Api;
using K8sConsul.Api.Filtering;
using K8sConsul.Api.Json;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Telemetry;
using K8sConsul.State;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Catalog;

/// <summary><c>/v1/health/…</c></summary>
public sealed class HealthEndpoints(StateReader reader, ResponseCache cache, ServerMetrics metrics)
{
    internal const string AnyState = "any";

    internal ValueTask<ApiResponse> NodeAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string node = request.RequireArgument("Missing node name");
        return ListChecksAsync(request, (state, watches) => Widen(state.ChecksOfNode(node, watches)), cancellationToken);
    }

    internal ValueTask<ApiResponse> ChecksAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string service = request.RequireArgument("Missing service name");
        bool byMeta = request.Query.Has("node-meta");
        return ListChecksAsync(
            request,
            (state, watches) =>
            {
                (ulong index, IEnumerable<CheckRecord> checks) = Widen(state.ChecksOfService(service, watches));

                // With node-meta, the response also depends on the service's nodes.
                return (byMeta ? state.ServiceInstances(service, watches).Index : index, checks);
            },
            cancellationToken);
    }

    internal ValueTask<ApiResponse> StateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string status = request.RequireArgument("Missing check state");
        return ListChecksAsync(
            request,
            (state, watches) =>
            {
                (ulong index, RadixRange<CheckRecord> checks) = state.ChecksInState(status, watches);

                // Consul compares states case-sensitively.
                return (index, status == AnyState ? checks : checks.Where(c => string.Equals(c.Status, status, StringComparison.Ordinal)));
            },
            cancellationToken);
    }

    private static (ulong Index, IEnumerable<CheckRecord> Checks) Widen((ulong Index, RadixRange<CheckRecord> Checks) found) =>
        (found.Index, found.Checks);

    private ValueTask<ApiResponse> ListChecksAsync(
        ApiRequest request, StateQuery<IEnumerable<CheckRecord>> query, CancellationToken cancellationToken)
    {
        Predicate<CheckRecord>? keep = FilterSchemas.Bind(FilterSchemas.Check, request);
        IReadOnlyList<(string, string)> meta = NodeMetaFilter.Parse(request);
        string? near = NearSorting.Source(request);
        return reader.ReadSharedAsync(
            request,
            (state, watches) =>
            {
                (ulong index, IEnumerable<CheckRecord> checks) = query(state, watches);
                var kept = new List<CheckRecord>();
                foreach (CheckRecord check in checks)
                {
                    if (keep is not null && !keep(check))
                    {
                        continue;
                    }

                    if (meta.Count == 0 || (state.Whole.Node(check.Node) is { } node && NodeMetaFilter.Matches(node, meta)))
                    {
                        kept.Add(check);
                    }
                }

                return (index, NearSorting.Sort(state.Whole, near, kept, c => c.Node));
            },
            checks => checks.Count == 0,
            checks => ApiResponse.Json(request, json => RecordJson.WriteList(json, checks, RecordJson.WriteCheck)),
            tellConsistency: true,
            cancellationToken);
    }

    internal async ValueTask<ApiResponse> ServiceAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string name = request.RequireArgument("Missing service name");
        string[] tags = [.. request.Query.All("tag")];
        if (cache.Find(request) is { } cached)
        {
            metrics.HealthService.Answered(name, tags, isFound: true);
            return cached;
        }

        ApiResponse response = await ListInstancesAsync(
            request, tags, (state, watches) => state.ServiceHealth(name, watches), metrics.HealthService, cancellationToken).ConfigureAwait(false);
        cache.Add(request, response);
        return response;
    }

    internal ValueTask<ApiResponse> ConnectAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string name = request.RequireArgument("Missing service name");
        // A proxy has its own tags, so Consul ignores ?tag here.
        return ListInstancesAsync(request, tags: [], (state, watches) => state.ConnectHealth(name, watches), metrics.HealthConnect, cancellationToken);
    }

    internal ValueTask<ApiResponse> IngressAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string name = request.RequireArgument("Missing service name");
        return ListInstancesAsync(
            request, tags: [], (state, watches) => state.IngressHealth(name, watches), counters: null, cancellationToken);
    }

    internal ValueTask<ApiResponse> MeshGatewaysAsync(ApiRequest request, CancellationToken cancellationToken) => ListInstancesAsync(
        request, tags: [], static (state, watches) => state.MeshGatewayHealth(watches), counters: null, cancellationToken);

    private ValueTask<ApiResponse> ListInstancesAsync(
        ApiRequest request, string[] tags, StateQuery<IReadOnlyList<HealthRecord>> query, ServiceQueryMetrics? counters, CancellationToken cancellationToken)
    {
        var filter = new InstanceFilter(request, tags);
        string? near = NearSorting.Source(request);
        var read = new StateRead<IReadOnlyList<HealthRecord>>(
            (state, watches) =>
            {
                (ulong index, IReadOnlyList<HealthRecord> instances) = query(state, watches);
                if (CentralConfig.IfRequested(request, state.Whole, watches, ref index) is { } central)
                {
                    instances = [.. instances.Select(instance => instance with { Service = central.Merge(instance.Service) })];
                }

                return (index, NearSorting.Sort(state.Whole, near, filter.Apply(instances), h => h.Node.Node));
            },
            instances => InstanceFilter.Render(request, WanAddresses.For(request, instances, WanAddresses.Of)))
        {
            IsAbsent = static instances => instances.Count == 0,
            TellsConsistency = true,
            IsShared = true,
            OnResponse = instances => counters?.Answered(request.Argument, tags, isFound: instances.Count > 0),
        };
        return reader.ReadAsync(request, read, cancellationToken);
    }
}
