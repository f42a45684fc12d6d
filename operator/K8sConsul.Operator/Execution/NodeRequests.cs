using k8s.Models;

namespace K8sConsul.Operator.Execution;

/// <summary>What the scheduler must find on a node for a pod: resources and ports.</summary>
internal static class NodeRequests
{
    public static bool Exceed(V1PodSpec pod, V1PodSpec former)
    {
        Dictionary<string, decimal> before = ResourcesOf(former);
        return ResourcesOf(pod).Any(request => request.Value > before.GetValueOrDefault(request.Key))
            || PortsOf(pod).Except(PortsOf(former)).Any();
    }

    private static Dictionary<string, decimal> ResourcesOf(V1PodSpec pod) => pod.Containers
        .SelectMany(static container => RequestsOf(container.Resources))
        .GroupBy(static request => request.Key, static request => request.Value.ToDecimal(), StringComparer.Ordinal)
        .ToDictionary(static amounts => amounts.Key, static amounts => amounts.Sum(), StringComparer.Ordinal);

    /// <summary>A limit without a request is also the request. Kubernetes writes that into pods, but not into templates.</summary>
    private static IEnumerable<KeyValuePair<string, ResourceQuantity>> RequestsOf(V1ResourceRequirements? resources)
    {
        IEnumerable<KeyValuePair<string, ResourceQuantity>> none = [];
        return (resources?.Requests ?? none).UnionBy(resources?.Limits ?? none, static amount => amount.Key, StringComparer.Ordinal);
    }

    private static IEnumerable<(int Number, string Protocol)> PortsOf(V1PodSpec pod) =>
        from container in pod.Containers
        from port in container.Ports ?? []
        let number = pod.HostNetwork == true ? port.ContainerPort : port.HostPort ?? 0
        where number > 0
        select (number, port.Protocol ?? "TCP");
}
