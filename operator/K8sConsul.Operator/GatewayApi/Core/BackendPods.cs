using k8s.Models;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>What a gateway needs to know of the pods behind a Service: their addresses, and what they are in the mesh.</summary>
internal static class BackendPods
{
    private const string ServiceAnnotation = MeshAnnotations.Prefix + MeshPod.ServiceAnnotation;
    private const string PortAnnotation = MeshAnnotations.Prefix + MeshPod.PortAnnotation;
    private const string GatewayAnnotation = MeshAnnotations.Prefix + GatewayAnnotations.Kind;

    private static readonly string[] _keptAnnotations =
        [MeshAnnotations.Status, MeshAnnotations.Cluster, ServiceAnnotation, PortAnnotation, GatewayAnnotation];

    /// <summary>What this class reads of a pod, except for its addresses. It is the same for all replicas of a workload.</summary>
    public static V1Pod WorkloadOf(V1Pod pod)
    {
        bool hasSidecar = pod.Spec?.Containers is not null && HasSidecar(pod);
        return new V1Pod
        {
            Metadata = new V1ObjectMeta
            {
                NamespaceProperty = pod.Namespace(),
                Annotations = hasSidecar
                    ? pod.Annotations()?.IntersectBy(_keptAnnotations, it => it.Key, StringComparer.Ordinal)
                        .ToDictionary(StringComparer.Ordinal)
                    : null,
            },
            Spec = new V1PodSpec
            {
                ServiceAccountName = hasSidecar ? pod.Spec!.ServiceAccountName : null,
                HostNetwork = pod.Spec?.HostNetwork,
                Containers = hasSidecar ? [new V1Container { Name = MeshPod.ProxyContainer }] : [],
            },
        };
    }

    /// <summary>Identifies a result of <see cref="WorkloadOf"/>. The lengths keep an annotation from imitating other fields.</summary>
    public static string KeyOf(V1Pod workload) =>
        $"{workload.Namespace()} {workload.Spec.ServiceAccountName} {workload.Spec.HostNetwork} {workload.Spec.Containers.Count}"
        + string.Concat(_keptAnnotations.Select(workload.Metadata.Annotation).Select(static value => $" {value?.Length}:{value}"));

    /// <summary>Either sign is enough, so that a pod that has lost its annotation is not called in plain text.</summary>
    /// <remarks>Ingress and API gateways have the same signs, but their listeners are meant for callers outside of the mesh.</remarks>
    public static bool HasSidecar(V1Pod pod) =>
        pod.Metadata.Annotation(GatewayAnnotation)?.Trim() is not (GatewayKinds.Api or GatewayKinds.Ingress)
        && (pod.Metadata.Annotation(MeshAnnotations.Status) is not null
            || MeshPod.ContainersOf(pod).Any(container => container.Name == MeshPod.ProxyContainer));

    /// <summary>A pod that has ended keeps its address in its status, although another pod may have it.</summary>
    public static IEnumerable<string> AddressesOf(V1Pod pod) =>
        pod.Status is { Phase: not ("Succeeded" or "Failed"), PodIPs: { } addresses } ? addresses.Select(address => address.Ip) : [];

    /// <summary>The mesh service that takes the calls to a port of the pod.</summary>
    /// <param name="isOwnPort">Whether that is the port with which the service is registered.</param>
    /// <returns>Null if the pod is in another mesh, or claims a name that its service account cannot have.</returns>
    public static string? ServiceOf(V1Pod pod, int port, MeshIdentities identities, out bool isOwnPort)
    {
        string[] names = ServicesOf(pod);
        string[] ports = (pod.Metadata.Annotation(PortAnnotation) ?? "").Split(',', StringSplitOptions.TrimEntries);
        int index = Array.IndexOf(ports, $"{port}");
        isOwnPort = index >= 0 && index < names.Length;
        string name = names[isOwnPort ? index : 0];
        return MayBe(pod, name, identities) ? name : null;
    }

    /// <summary>The names that the pod claims. Its owner can write any, so check them with <see cref="MayBe"/>.</summary>
    public static string[] ServicesOf(V1Pod pod) =>
        (pod.Metadata.Annotation(ServiceAnnotation) ?? "").Split(',', StringSplitOptions.TrimEntries);

    public static bool MayBe(V1Pod pod, string service, MeshIdentities identities) =>
        MeshPod.ClusterOf(pod) == identities.Cluster && identities.WhyDenied(pod.Namespace(), MeshPod.AccountOf(pod), service) is null;
}
