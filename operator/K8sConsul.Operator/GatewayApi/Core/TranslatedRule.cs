using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <param name="Action">What happens to a request. It has no match yet, and its targets name no backends.</param>
/// <param name="Backends">The reference of each target.</param>
/// <param name="Fault">Why the rule, or one of its matches, is not served as it was written.</param>
internal sealed record TranslatedRule(
    IReadOnlyList<HttpMatch> Matches, GatewayRule Action, IReadOnlyList<BackendReference> Backends, string? Fault)
{
    /// <summary>The reference of each of the action's mirrors.</summary>
    public IReadOnlyList<BackendReference> Mirrors { get; init; } = [];

    /// <summary>The reference of the action's external authorization; null if it has none.</summary>
    public BackendReference? AuthBackend { get; init; }

    /// <summary>The custom filters, which are not yet part of the action. Each is of another known kind.</summary>
    public IReadOnlyList<TargetReference> Extensions { get; init; } = [];

    /// <summary>About its size in the model, which has a copy of the action for each match.</summary>
    public long Bytes { get; } = (Matches.Count * SizeOf(Action)) + Matches.Sum(SizeOf);

    public bool IsServed => Matches.Count > 0 && Action.Error.Length == 0;

    private static long SizeOf(GatewayRule rule) => MeshJson.Serialize(rule).Length;

    private static long SizeOf(HttpMatch match) => MeshJson.Serialize(match).Length;
}
