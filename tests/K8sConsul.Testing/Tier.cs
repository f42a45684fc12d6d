using Xunit.v3;

namespace K8sConsul.Testing;

/// <summary>The tiers above the README's test command, which runs the tests that name no tier.</summary>
public enum Tier
{
    /// <summary>Run by <c>.ci/run</c>: real processes, a browser, one Kubernetes cluster.</summary>
    Ci,

    /// <summary>Run by <c>.ci/full</c>: HashiCorp's Consul, the Dockerfile, chaos and long scenarios.</summary>
    Full,
}

/// <summary>Puts tests into a tier. If assembly, class and method name different tiers, the highest applies.</summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class TierAttribute(Tier tier) : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(nameof(Tier), tier.ToString())];
}
