using System.Globalization;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Filtering;
using K8sConsul.Api.Json;
using K8sConsul.Mesh;
using K8sConsul.Server.Reading;
using K8sConsul.State;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Peering;

/// <summary>
/// A peer's read of <c>/v1/health/connect</c>. As in Consul, the instances are the WAN addresses of the mesh gateways, each with the health
/// of the service behind it. No registration is passed on, because sidecars name their upstreams, and gateways are not exported.
/// </summary>
internal sealed class ExportedInstances(StateReader reader)
{
    public const string Path = "/v1/health/connect/";

    /// <returns>Null for the reads that a peer shares with local clients.</returns>
    public ApiHandler? HandlerOf(string path)
    {
        if (path == MeshCatalogPaths.MeshGateways)
        {
            return GatewaysAsync;
        }

        return path.StartsWith(Path, StringComparison.Ordinal) ? ReadAsync : null;
    }

    private ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string service = request.RequireArgument("Missing service name");
        var filter = new InstanceFilter(request, tags: []);
        return reader.ReadAsync(
            request,
            (view, watches) => view.SeesService(service) ? Of(service, view.Whole, watches) : (0, []),
            instances => InstanceFilter.Render(request, filter.Apply(instances)),
            tellConsistency: true,
            cancellationToken);
    }

    /// <summary>For the peer's own mesh gateways, which forward the calls of the mode <c>local</c>.</summary>
    private ValueTask<ApiResponse> GatewaysAsync(ApiRequest request, CancellationToken cancellationToken) => reader.ReadAsync(
        request,
        (view, watches) => request.Authorizer.MayAny(AclAccess.Read, AclResource.Service) ? Gateways(view.Whole, watches) : (0, []),
        gateways => InstanceFilter.Render(request, gateways),
        tellConsistency: true,
        cancellationToken);

    private static (ulong Index, IReadOnlyList<HealthRecord> Instances) Of(string service, StateSnapshot state, WatchSet? watches)
    {
        (ulong serviceIndex, IReadOnlyList<HealthRecord> all) = state.ConnectHealth(service, watches);
        (ulong gatewaysIndex, IReadOnlyList<HealthRecord> gateways) = Gateways(state, watches);
        ulong index = Math.Max(serviceIndex, gatewaysIndex);

        // The catalog ignores the case of names. Exports and certificates do not.
        HealthRecord[] behind = [.. all.Where(instance => (instance.Service.MeshName ?? service) == service)];
        if (behind.Length == 0)
        {
            return (index, []);
        }

        string healthy = behind.Count(IsHealthy).ToString(CultureInfo.InvariantCulture);
        string status = BestStatus(behind);
        return (index, [.. gateways.Select(InFrontOfService)]);

        HealthRecord InFrontOfService(HealthRecord gateway) => gateway with
        {
            Service = gateway.Service with
            {
                Kind = ServiceKinds.Sidecar,
                Service = service + "-sidecar-proxy",
                Meta = StringMap.Of((PeerMeta.HealthyInstances, healthy)),
                Proxy = new ProxyRecord { DestinationServiceName = service },
            },
            Checks = [.. gateway.Checks, Check(gateway.Service, "instances", status)],
        };
    }

    /// <summary>One instance for each WAN address. Several gateways share one behind a load balancer.</summary>
    private static (ulong Index, IReadOnlyList<HealthRecord> Instances) Gateways(StateSnapshot state, WatchSet? watches)
    {
        (ulong index, IReadOnlyList<HealthRecord> registered) = state.MeshGatewayHealth(watches);
        List<HealthRecord> gateways = [];
        foreach (IGrouping<(string Host, int Port), HealthRecord> replicas in registered.GroupBy(WanAddressOf))
        {
            (string host, int port) = replicas.Key;
            var gateway = new ServiceRecord
            {
                Node = host,
                Kind = ServiceKinds.MeshGateway,
                Id = port.ToString(CultureInfo.InvariantCulture),
                Service = ServiceKinds.MeshGateway,
                Address = host,
                Port = port,
                Weights = ServiceWeights.Default,
            };
            var node = new NodeRecord { Node = host, Address = host };
            gateways.Add(new HealthRecord(node, gateway, [Check(gateway, ServiceKinds.MeshGateway, BestStatus(replicas))]));
        }

        return (index, gateways);
    }

    private static CheckRecord Check(ServiceRecord instance, string name, string status) =>
        new() { Node = instance.Node, CheckId = $"{instance.Id}:{name}", Name = name, Status = status, ServiceId = instance.Id };

    private static bool IsHealthy(HealthRecord instance) =>
        instance.Checks.All(static check => check.Status is CheckStatus.Passing or CheckStatus.Warning);

    private static (string Host, int Port) WanAddressOf(HealthRecord gateway)
    {
        HealthRecord wan = WanAddresses.Of(gateway);
        return (wan.Service.Address.Length > 0 ? wan.Service.Address : wan.Node.Address, wan.Service.Port);
    }

    private static string BestStatus(IEnumerable<HealthRecord> instances)
    {
        if (instances.Any(static instance => instance.Checks.All(static check => check.Status == CheckStatus.Passing)))
        {
            return CheckStatus.Passing;
        }

        return instances.Any(IsHealthy) ? CheckStatus.Warning : CheckStatus.Critical;
    }
}
