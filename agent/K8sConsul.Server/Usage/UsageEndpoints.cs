using System.Text.Json;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Reading;
using K8sConsul.State;
using K8sConsul.State.Records;
using ApiRequest = K8sConsul.Api.ApiRequest;

namespace K8sConsul.Server.Usage;

/// <summary><c>/v1/operator/usage</c>: how many nodes, services and instances are registered.</summary>
/// <param name="cluster">Sends the requests to other datacenters.</param>
/// <param name="datacenter">The name of this datacenter.</param>
public sealed class UsageEndpoints(StateReader reader, IClusterApi cluster, IDatacenters datacenters, string datacenter)
{
    private const string Path = "/v1/operator/usage";
    private const string Native = "connect-native";

    private static readonly string[] _meshKinds = ["api-gateway", "connect-proxy", "ingress-gateway", "mesh-gateway", "terminating-gateway"];

    /// <summary>
    /// A blocking query waits only for changes in this datacenter. With <c>?global</c>, the others are queried afterwards.
    /// </summary>
    internal async ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        var usage = new SortedDictionary<string, ServiceUsage>(StringComparer.Ordinal);
        using ApiResponse own = await reader.ReadAsync(
            request,
            static (state, watches) =>
            {
                (ulong index, _) = state.Whole.ServiceListByNodeMeta(watches);
                return (index, Count(state.Whole));
            },
            found =>
            {
                usage[datacenter] = found;
                return ApiResponse.Empty();
            },
            tellConsistency: true,
            cancellationToken).ConfigureAwait(false);
        if (request.Query.Has("global"))
        {
            string[] others = [.. datacenters.Names.Where(name => name != datacenter)];
            ServiceUsage[] found = await Task.WhenAll(others.Select(name => FetchAsync(name, request, cancellationToken))).ConfigureAwait(false);
            for (int i = 0; i < others.Length; i++)
            {
                usage[others[i]] = found[i];
            }
        }

        ReadMeta meta = own.Meta!.Value;
        return ApiResponse.Json(request, json => Write(json, usage, meta)).WithMeta(meta);
    }

    public static ServiceUsage Count(StateSnapshot state)
    {
        Dictionary<string, int> mesh = _meshKinds.Append(Native).Order(StringComparer.Ordinal).ToDictionary(static kind => kind, static _ => 0, StringComparer.Ordinal);
        var usage = new ServiceUsage { Nodes = state.NodeCount, ServiceInstances = state.ServiceInstanceCount, ConnectServiceInstances = mesh };
        usage.Services = state.ServiceCount;
        foreach ((InstanceKind instance, int count) in state.InstanceKinds)
        {
            string kind = instance.IsNative ? Native : instance.Kind;
            if (mesh.TryGetValue(kind, out int counted))
            {
                mesh[kind] = counted + count;
            }

            // A native instance is also an application, so it counts in both.
            if (!mesh.ContainsKey(instance.Kind) && !instance.IsServer)
            {
                usage.BillableServiceInstances += count;
            }
        }

        return usage;
    }

    /// <exception cref="ApiRefusedException">The datacenter's usage is unavailable, and a total without it would be wrong.</exception>
    private async Task<ServiceUsage> FetchAsync(string name, ApiRequest request, CancellationToken cancellationToken)
    {
        var remoteRequest = new ApiRequest
        {
            Method = "GET",
            Path = Path,
            Query = ApiQuery.Of([new("dc", name), .. request.Query.Parameters.Where(static parameter => parameter.Key is "stale" or "consistent")]),
            Token = request.Token,
            Source = request.Source,
        };
        using ApiResponse response = await cluster.InvokeAsync(remoteRequest, cancellationToken).ConfigureAwait(false);
        if (response.Status != 200)
        {
            throw new ApiRefusedException(response.Status == 403 ? 403 : 500, $"datacenter {name}: {System.Text.Encoding.UTF8.GetString(response.Body.Span)}");
        }

        try
        {
            return JsonSerializer.Deserialize(response.Body.Span, ConsulJsonContext.Default.OperatorUsage)!.Usage[name];
        }
        catch (Exception error) when (error is JsonException or KeyNotFoundException)
        {
            throw ApiRefusedException.Failed($"datacenter {name}: the answer does not tell its usage: {error.Message}");
        }
    }

    private static void Write(GoJsonWriter json, SortedDictionary<string, ServiceUsage> usage, in ReadMeta meta)
    {
        json.BeginObject();
        json.Name("Usage"u8);
        json.BeginObject();
        foreach ((string name, ServiceUsage found) in usage)
        {
            json.Name(name);
            Write(json, found);
        }

        json.EndObject();
        json.Name("Index"u8);
        json.Number(meta.Index);
        json.Name("LastContact"u8);
        json.Number(meta.LastContact.Ticks * TimeSpan.NanosecondsPerTick);
        json.Name("KnownLeader"u8);
        json.Bool(meta.KnownLeader);
        json.Name("ConsistencyLevel"u8);
        json.String(meta.Consistency ?? string.Empty);

        // Consul's servers include these fields in every response. NotModified and Backend are constant here.
        json.Name("NotModified"u8);
        json.Bool(value: false);
        json.Name("Backend"u8);
        json.Number(0);
        json.Name("ResultsFilteredByACLs"u8);
        json.Bool(meta.IsFilteredByAcls);
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, ServiceUsage usage)
    {
        json.BeginObject();
        json.Name("Services"u8);
        json.Number(usage.Services);
        json.Name("ServiceInstances"u8);
        json.Number(usage.ServiceInstances);
        json.Name("ConnectServiceInstances"u8);
        json.BeginObject();
        foreach ((string kind, int count) in usage.ConnectServiceInstances.OrderBy(static entry => entry.Key, StringComparer.Ordinal))
        {
            json.Name(kind);
            json.Number(count);
        }

        json.EndObject();
        json.Name("BillableServiceInstances"u8);
        json.Number(usage.BillableServiceInstances);
        json.Name("Nodes"u8);
        json.Number(usage.Nodes);
        json.EndObject();
    }
}
