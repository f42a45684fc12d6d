namespace K8sConsul.Kubernetes;

/// <summary>The API server cannot be found or reached, or refuses. The message says which call, and why in the server's words.</summary>
public sealed class KubernetesException : Exception
{
    public KubernetesException(string message, Exception? innerException = null)
        : base(message, innerException)
    {
    }
}
