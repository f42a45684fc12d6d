using System.Net;
using System.Net.Sockets;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <param name="IsUsable">Whether Kubernetes would send it new requests.</param>
/// <param name="MeshPod">The <see cref="BackendPod.Workload"/> of the pod at this address, if it has a sidecar.</param>
internal sealed record ServiceEndpoint(IPEndPoint Address, bool IsUsable, V1Pod? MeshPod);

/// <summary>Finds the endpoints of a Service's port in the EndpointSlices, whoever has written them.</summary>
internal sealed class ServiceEndpoints(GatewayApiInput input)
{
    public const string ServiceNameLabel = "kubernetes.io/service-name";

    private static readonly IPNetwork LinkLocal = IPNetwork.Parse("169.254.0.0/16");

    private readonly ILookup<ObjectKey, V1EndpointSlice> _slices = input.Slices.ToLookup(ServiceOf);

    /// <summary>By address. A pod in the host's network shares the address of its node, so it is listed only if it has a sidecar.</summary>
    private readonly Lazy<ILookup<string, V1Pod>> _pods = new(() => input.Pods.Values
        .Where(pod => pod.Workload.Spec.HostNetwork != true || BackendPods.HasSidecar(pod.Workload))
        .SelectMany(pod => pod.Addresses, (pod, address) => (Pod: pod.Workload, Address: address))
        .ToLookup(one => one.Address, one => one.Pod, StringComparer.Ordinal));

    /// <summary>By the services that they claim to run.</summary>
    private readonly Lazy<ILookup<string, (V1Pod Pod, string Service)>> _meshPods = new(() => input.Pods.Values
        .Select(pod => pod.Workload)
        .Distinct<V1Pod>(ReferenceEqualityComparer.Instance)
        .Where(BackendPods.HasSidecar)
        .SelectMany(BackendPods.ServicesOf, (pod, service) => (Pod: pod, Service: service))
        .ToLookup(one => one.Service, StringComparer.OrdinalIgnoreCase));

    private readonly Lazy<HashSet<string>> _clusterIps = new(() => input.Services.Values
        .SelectMany(service => service.Spec.ClusterIPs ?? [service.Spec.ClusterIP])
        .ToHashSet(StringComparer.Ordinal));

    public static ObjectKey ServiceOf(V1EndpointSlice slice) =>
        new(slice.Namespace(), slice.Metadata.Label(ServiceNameLabel) ?? "");

    /// <param name="refusal">Why an endpoint was left out although its slice lists it, or null.</param>
    public List<ServiceEndpoint> Of(V1Service service, V1ServicePort port, out string? refusal)
    {
        refusal = null;
        List<(IPEndPoint Address, V1Endpoint Endpoint)> listed = [];

        // The API server does not check what the names in a slice of the type FQDN stand for, and "127.1" is a valid name.
        foreach (V1EndpointSlice slice in _slices[ObjectKey.Of(service)].Where(slice => slice.AddressType != "FQDN"))
        {
            int? target = slice.Ports?.FirstOrDefault(it => (it.Name ?? "") == (port.Name ?? "") && it.Protocol is null or "TCP")?.Port;
            foreach (V1Endpoint endpoint in slice.Endpoints ?? [])
            {
                if (target is not (> 0 and <= ushort.MaxValue)
                    || !IPAddress.TryParse(endpoint.Addresses?.FirstOrDefault(), out IPAddress? parsed))
                {
                    continue;
                }

                IPAddress address = parsed.IsIPv4MappedToIPv6 ? parsed.MapToIPv4() : parsed;
                if (WhyRefused(service, address, endpoint) is { } reason)
                {
                    refusal ??= reason;
                    continue;
                }

                listed.Add((new IPEndPoint(address, target.Value), endpoint));
            }
        }

        // A pod of a dual-stack Service is listed once for each family.
        AddressFamily preferred = input.Platform.IsIPv6 ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
        if (listed.Exists(one => one.Address.AddressFamily == preferred))
        {
            listed.RemoveAll(one => one.Address.AddressFamily != preferred);
        }

        // Pods and slices arrive by separate watches. Until its pod has arrived, an endpoint could be in the mesh.
        listed.RemoveAll(one => one.Endpoint.TargetRef?.Kind == "Pod" && PodOf(service, one.Endpoint) is null);

        // As in kube-proxy, terminating pods that still serve get requests while no other pod is ready.
        bool hasReady = listed.Exists(one => IsReady(one.Endpoint));
        return
        [
            .. listed.Select(one => new ServiceEndpoint(
                one.Address,
                hasReady ? IsReady(one.Endpoint) : one.Endpoint.Conditions is { Serving: true, Terminating: true },
                MeshPodOf(service, one.Address.Address, one.Endpoint))),
        ];
    }

    /// <summary>Whether a pod with a sidecar runs this service of the mesh. Like the catalog, it ignores case.</summary>
    public bool HasMeshPod(string service, MeshIdentities identities) =>
        _meshPods.Value[service].Any(one => BackendPods.MayBe(one.Pod, one.Service, identities));

    private static bool IsReady(V1Endpoint endpoint) => endpoint.Conditions?.Ready != false;

    private BackendPod? PodOf(V1Service service, V1Endpoint endpoint) =>
        endpoint.TargetRef is { Kind: "Pod", Name: { } name } target
        && input.Pods.TryGetValue(new ObjectKey(target.NamespaceProperty ?? service.Namespace(), name), out BackendPod? pod)
        && (target.Uid ?? pod.Uid) == pod.Uid
            ? pod
            : null;

    /// <summary>The API server refuses these addresses too, but not in every spelling.</summary>
    private static bool IsLocal(IPAddress address) =>
        IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)
        || address.IsIPv6LinkLocal || LinkLocal.Contains(address);

    /// <summary>A slice that was written by hand can list any address, which would bypass ReferenceGrants (CVE-2021-25740).</summary>
    private string? WhyRefused(V1Service service, IPAddress address, V1Endpoint endpoint)
    {
        if (IsLocal(address))
        {
            return $"{address} is local to the gateway or its node";
        }

        if (IsOwnPod(service, address, endpoint))
        {
            return null;
        }

        if (_clusterIps.Value.Contains(address.ToString()))
        {
            return $"{address} is the address of a Service";
        }

        return _pods.Value[address.ToString()].Any(pod => pod.Namespace() != service.Namespace())
            ? $"{address} is the address of a pod in another namespace"
            : null;
    }

    /// <summary>Whether the endpoint names a pod of the Service's namespace that has this address, as in Kubernetes's own slices.</summary>
    private bool IsOwnPod(V1Service service, IPAddress address, V1Endpoint endpoint) =>
        PodOf(service, endpoint) is { } pod && pod.Namespace == service.Namespace()
        && pod.Addresses.Contains(address.ToString(), StringComparer.Ordinal);

    /// <summary>A slice that was written by hand need not name its pods, so the address counts too.</summary>
    private V1Pod? MeshPodOf(V1Service service, IPAddress address, V1Endpoint endpoint)
    {
        if (PodOf(service, endpoint) is { } pod && BackendPods.HasSidecar(pod.Workload))
        {
            return pod.Workload;
        }

        return IsOwnPod(service, address, endpoint) ? null : _pods.Value[address.ToString()].FirstOrDefault(BackendPods.HasSidecar);
    }
}
