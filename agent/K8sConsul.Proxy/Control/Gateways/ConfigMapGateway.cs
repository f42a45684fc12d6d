using K8sConsul.Kubernetes;
using K8sConsul.Kubernetes.Access;

namespace K8sConsul.Proxy.Control;

/// <summary>An API gateway that takes its model from a ConfigMap, and its certificates from the Secret of the same name.</summary>
/// <param name="Service">The identity under which it calls the mesh.</param>
public sealed record ConfigMapGateway(string Service, string Namespace, string Name, ClusterAccess Access)
{
    /// <summary>The ID under which the registrator registers its pod; empty if it belongs to no Consul cluster.</summary>
    public string ProxyId { get; init; } = string.Empty;

    /// <param name="configMap"><c>NAMESPACE/NAME</c>.</param>
    /// <exception cref="FormatException">The name is malformed, or the process has no access to a Kubernetes cluster.</exception>
    public static ConfigMapGateway Parse(string service, string configMap, Func<string, string?> environment)
    {
        if (configMap.Split('/') is not [string space, string name] || !IsName(space) || !IsName(name))
        {
            throw new FormatException($"-config-map must be NAMESPACE/NAME, not \"{configMap}\"");
        }

        try
        {
            return new ConfigMapGateway(service, space, name, ClusterAccess.Find(environment));
        }
        catch (KubernetesException failure)
        {
            throw new FormatException($"-config-map needs the pod's service account or a kubeconfig: {failure.Message}", failure);
        }
    }

    private static bool IsName(string text) =>
        text is [not '.', ..] && text.All(static next => next is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-' or '.');
}
