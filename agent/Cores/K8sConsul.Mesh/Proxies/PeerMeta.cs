namespace K8sConsul.Mesh;

/// <summary>Keys in the <c>Meta</c> of the mesh gateways that a peer lists as the instances of an exported service.</summary>
public static class PeerMeta
{
    /// <summary>How many healthy instances are behind the gateways. A caller opens enough connections to use them.</summary>
    public const string HealthyInstances = "consul-healthy-instances";
}
