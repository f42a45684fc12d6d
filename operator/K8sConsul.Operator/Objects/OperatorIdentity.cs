namespace K8sConsul.Operator.Objects;

/// <summary>The names under which the operator appears in Kubernetes objects.</summary>
public static class OperatorIdentity
{
    /// <summary>Names the field manager, the Lease, the source of Events and the subject of the webhook's certificate.</summary>
    public const string Name = "consul-operator";

    /// <summary>Keeps a deleted ConsulCluster until the operator has cleaned up after it.</summary>
    public const string Finalizer = "k8sconsul.io/cleanup";

    public const string AnnotationPrefix = "k8sconsul.io/";
}
