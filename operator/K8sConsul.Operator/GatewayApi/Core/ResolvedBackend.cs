using K8sConsul.Controllers.Api;
using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Either a backend or the reason why a reference has none.</summary>
internal sealed record ResolvedBackend(GatewayBackend? Backend, Objection? Fault = null)
{
    /// <summary>The CAs that the backend names.</summary>
    public GatewayAuthority? Authority { get; init; }

    /// <summary>The Service whose BackendTLSPolicies concern this reference, or null.</summary>
    public ObjectKey? PolicyTarget { get; init; }

    /// <summary>The guard that asks this backend. Without one, it names none of the model's, and so refuses every request.</summary>
    /// <remarks>The guard stays in the model, so that the other routes to its backends still drop the headers that those trust.</remarks>
    public GatewayExternalAuth AskedBy(GatewayExternalAuth guard) => guard with { Service = Backend?.Name ?? $"({guard.Service})" };
}
