namespace K8sConsul.Mesh;

/// <summary>The keys of service metadata by which the registrator tells proxies about a pod.</summary>
public static class PodMeta
{
    /// <summary>Its value is compared with <see cref="Frontend.Cluster"/>.</summary>
    public const string ClusterId = "cluster-id";

    public const string Node = "k8s-node";

    /// <summary>
    /// "true" for the sidecar of a pod that is terminating and still passes its readiness probes. Its check is critical all the same, so
    /// that DNS and proxies of 2.1 drop it.
    /// </summary>
    public const string ServesWhileTerminating = "k8s-terminating-serving";
}
