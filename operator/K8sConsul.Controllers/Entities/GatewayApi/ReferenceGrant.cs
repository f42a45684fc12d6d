namespace K8sConsul.Entities.GatewayApi;

public sealed class ReferenceGrant : GatewayApiObject
{
    public ReferenceGrantSpec Spec { get; set; } = new(null, null);
}

public sealed record ReferenceGrantSpec(IReadOnlyList<TargetReference>? From, IReadOnlyList<TargetReference>? To);
