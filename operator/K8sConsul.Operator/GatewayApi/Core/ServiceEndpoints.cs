using System.Net;
using System.Net.Sockets;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <param name="IsUsable">Whether Kubernetes would send it new requests.</param>
/// <param name="MeshPod">The pod at this address, if it has a sidecar.</param>
internal sealed record ServiceEndpoint(IPEndPoint Address, bool IsUsable, V1Pod? MeshPod);

/// <summary>Finds the endpoints of a Service's port in the EndpointSlices, whoever has written them.</summary>
internal sealed class ServiceEndpoints(GatewayApiInput input)
{
    private readonly ILookup<ObjectKey, V1EndpointSlice> _slices = input.Slices.ToLookup(ServiceOf);

    private readonly ILookup<string, V1Pod> _meshPods = input.Pods.Values.Where(BackendPods.HasSidecar)
        .SelectMany(BackendPods.AddressesOf, (pod, address) => (Pod: pod, Address: address))
        .ToLookup(one => one.Address, one => one.Pod, StringComparer.Ordinal);

    public static ObjectKey ServiceOf(V1EndpointSlice slice) =>
        new(slice.Namespace(), slice.Metadata.Label("kubernetes.io/service-name") ?? "");

    public List<ServiceEndpoint> Of(V1Service service, V1ServicePort port)
    {
        List<(IPEndPoint Address, V1Endpoint Endpoint)> listed = [];
        foreach (V1EndpointSlice slice in _slices[ObjectKey.Of(service)])
        {
            int? target = slice.Ports?.FirstOrDefault(it => (it.Name ?? "") == (port.Name ?? "") && it.Protocol is null or "TCP")?.Port;
            foreach (V1Endpoint endpoint in slice.Endpoints ?? [])
            {
                if (target is > 0 and <= ushort.MaxValue
                    && IPAddress.TryParse(endpoint.Addresses?.FirstOrDefault(), out IPAddress? address))
                {
                    listed.Add((new IPEndPoint(address, target.Value), endpoint));
                }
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
                MeshPodOf(service, one.Address, one.Endpoint))),
        ];
    }

    private static bool IsReady(V1Endpoint endpoint) => endpoint.Conditions?.Ready != false;

    private V1Pod? PodOf(V1Service service, V1Endpoint endpoint) =>
        endpoint.TargetRef is { Kind: "Pod", Name: { } name } target
        && input.Pods.TryGetValue(new ObjectKey(target.NamespaceProperty ?? service.Namespace(), name), out V1Pod? pod)
        && (target.Uid ?? pod.Uid()) == pod.Uid()
            ? pod
            : null;

    /// <summary>A slice that was written by hand need not name its pods, so the address counts too.</summary>
    private V1Pod? MeshPodOf(V1Service service, IPEndPoint address, V1Endpoint endpoint) =>
        PodOf(service, endpoint) is { } pod && BackendPods.HasSidecar(pod) ? pod : _meshPods[address.Address.ToString()].FirstOrDefault();
}
