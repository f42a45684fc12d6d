namespace K8sConsul.Kubernetes.Resources;

/// <summary>The binary entries of a ConfigMap.</summary>
public sealed record ConfigMap
{
    public Dictionary<string, byte[]>? BinaryData { get; set; }
}
