using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>What the GatewayPolicies of one listener add up to.</summary>
/// <param name="Providers">Those that the policies name.</param>
/// <param name="Fault">Why they cannot be enforced. The listener then serves nothing.</param>
internal sealed record ListenerGuards(
    ListenerPolicy Default, ListenerPolicy Override, IReadOnlyList<JwtProvider> Providers, Objection? Fault)
{
    public static ListenerGuards None { get; } = new(new(), new(), [], Fault: null);

    /// <summary>Those that its external authorization asks.</summary>
    public IReadOnlyList<ResolvedBackend> Backends { get; init; } = [];
}
