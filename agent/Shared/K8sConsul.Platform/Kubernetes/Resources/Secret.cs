namespace K8sConsul.Kubernetes.Resources;

/// <summary>The entries of a Secret.</summary>
public sealed record Secret
{
    public Dictionary<string, byte[]>? Data { get; set; }
}
