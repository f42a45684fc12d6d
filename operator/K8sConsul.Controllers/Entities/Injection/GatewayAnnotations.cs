namespace K8sConsul.Entities.Injection;

/// <summary>The annotations of a gateway's pod, without <see cref="MeshAnnotations.Prefix"/>. Their names are those of consul-k8s.</summary>
public static class GatewayAnnotations
{
    /// <summary>One of <see cref="GatewayKinds"/>.</summary>
    public const string Kind = "gateway-kind";

    /// <summary>The Kubernetes Service in front of a mesh gateway.</summary>
    public const string KubeService = "kubernetes-service";

    /// <summary>Service, NodeIP, NodeName or Static.</summary>
    public const string WanSource = "gateway-wan-address-source";

    public const string WanStatic = "gateway-wan-address-static";

    /// <summary>It has no effect with the source Service.</summary>
    public const string WanPort = "gateway-wan-port";
}
