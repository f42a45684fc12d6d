using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Gateways.Api;

/// <summary>A compiled <see cref="GatewayRule"/>.</summary>
/// <param name="Targets">At least one, and each has a weight above zero. A redirect or an error is a target too.</param>
internal sealed record ApiRule(string Route, HttpMatcher Matcher, ApiTarget[] Targets)
{
    /// <summary>Null for the usual rule, which has none.</summary>
    public RulePolicy? Policy { get; init; }

    /// <summary>Null unless the rule is a guard that also covers other spellings.</summary>
    public SpellingMatcher? Spellings { get; init; }

    public long TotalWeight { get; } = Targets.Sum(static target => (long)target.Weight);

    /// <summary>How many characters of the path a change of the prefix replaces.</summary>
    public int MatchedLength { get; } = Math.Max(Matcher.Conditions.PathExact.TrimEnd('/').Length, Matcher.Conditions.PathPrefix.Length);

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
