namespace K8sConsul.Entities.GatewayApi;

/// <summary>The operator reads only which Services demand TLS, so that no gateway calls them in plain text.</summary>
public sealed class BackendTlsPolicy : GatewayApiObject
{
    public BackendTlsPolicySpec Spec { get; set; } = new(TargetRefs: null);
}

public sealed record BackendTlsPolicySpec(IReadOnlyList<TargetReference>? TargetRefs);
