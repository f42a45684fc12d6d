using k8s.Models;

namespace K8sConsul.Entities.GatewayApi;

public sealed class GatewayClass : GatewayApiObject
{
    public GatewayClassSpec Spec { get; set; } = new(null, null);

    public GatewayClassStatus? Status { get; set; }
}

public sealed record GatewayClassSpec(string? ControllerName, TargetReference? ParametersRef);

public sealed record GatewayClassStatus(IList<V1Condition>? Conditions, IReadOnlyList<SupportedFeature>? SupportedFeatures);

public sealed record SupportedFeature(string Name);
