using K8sConsul.Mesh;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Gateways.Api;

/// <summary>A compiled <see cref="GatewayRule"/>.</summary>
/// <param name="Targets">At least one, and each has a weight above zero. A redirect or an error is a target too.</param>
internal sealed record ApiRule(string Route, HttpMatcher Matcher, ApiTarget[] Targets)
{
    /// <inheritdoc cref="GatewayRule.Index"/>
    public int? Index { get; init; }

    /// <summary>Set if it stands for the <see cref="GatewayListener.Override"/> of the listener with this name.</summary>
    public string? OverriddenListener { get; init; }

    /// <summary>For the causes of refusals.</summary>
    public string Name => this switch
    {
        { OverriddenListener: { } listener } => $"the Override of listener {listener}",
        { Index: { } index } => $"rule {index} of route {Route}",
        _ => $"route {Route}",
    };

    /// <summary>Null for the usual rule, which has none.</summary>
    public RulePolicy? Policy { get; init; }

    /// <summary>Null unless the rule is a guard that also covers other spellings.</summary>
    public SpellingMatcher? Spellings { get; init; }

    /// <inheritdoc cref="GatewayRule.ExactGuards"/>
    public bool HasExactGuards { get; init; }

    /// <summary>The <see cref="K8sConsul.Mesh.IdentityHeaders"/> of its backends and mirrors.</summary>
    public string[] IdentityHeaders { get; init; } = [];

    public long TotalWeight { get; } = Targets.Sum(static target => (long)target.Weight);

    /// <inheritdoc cref="PathChange.MatchedLength"/>
    public int MatchedLength { get; } = PathChange.MatchedLength(Matcher.Conditions);

    /// <summary>Its exact path or its prefix. Empty for a regular expression.</summary>
    public string Beginning => Matcher.Conditions is { PathExact: [_, ..] path } ? path : Matcher.Conditions.PathPrefix;

    /// <summary>Names the place where the rule's guard of one of the <see cref="GuardKinds"/> was written.</summary>
    public string OwnerOf(string kind) => Policy?.Inherited?.Has(kind) == true ? $"the listener's Default for {Name}" : Name;

    /// <summary>The path and query of a request that the rule has taken, as one of its targets changes them.</summary>
    public string TargetOf(MessageHead request, ApiTarget target) => target.Path?.Apply(request.Target, MatchedLength) ?? request.Target;

    public ApiTarget Choose(Random random)
    {
        long point = Targets.Length == 1 ? 0 : random.NextInt64(TotalWeight);
        int index = 0;
        while (point >= Targets[index].Weight)
        {
            point -= Targets[index++].Weight;
        }

        return Targets[index];
    }
}
