using System.Net;

namespace K8sConsul.Operator.Objects;

/// <summary>How the API server reaches the webhook.</summary>
/// <param name="Service">A Service of the operator's namespace, whose port 443 leads to <see cref="Port"/> of every replica.</param>
/// <param name="Address">Instead of a Service, for an operator that runs outside of Kubernetes.</param>
public sealed record WebhookEndpoint(string? Service, IPEndPoint? Address = null)
{
    public const int Port = 9443;

    /// <summary>A ClusterRole of the installation. Kubernetes deletes the webhook's configuration with it.</summary>
    public string? Owner { get; init; }
}
