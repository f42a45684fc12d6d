using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace K8sConsul.Testing;

/// <summary>
/// The tiers above the README's test command, which runs the tests that name no tier. If assembly, class and method name different tiers,
/// the highest applies.
/// </summary>
public enum Tier
{
    /// <summary>Run by <c>.ci/run</c>: real processes, a browser, one Kubernetes cluster.</summary>
    Ci,

    /// <summary>Run by <c>.ci/full</c>: HashiCorp's Consul, the Dockerfile, chaos and long scenarios.</summary>
    Full,
}

/// <summary>The parts of <c>.ci/full</c>. The script has what each part builds first, and tests/README.md what belongs in it.</summary>
public enum Part
{
    Packages,
    Upgrades,
    Mesh,
    Platform,
    Kubernetes,
    Controllers,
    Faults,
    Integrations,
    Size,
}

/// <summary>A class fixture has the tier of its class. A fixture of a collection or an assembly serves several, and has none.</summary>
public static class CurrentTest
{
    public static bool IsOfFirstTier => NamesTier is false;

    public static bool IsOfLaterTier => NamesTier is true;

    private static bool? NamesTier =>
        (TestContext.Current.Test?.Traits ?? TestContext.Current.TestClass?.Traits)?.ContainsKey(nameof(Tier));
}

/// <summary>Puts tests into <see cref="Tier.Ci"/>.</summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class CiTierAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(nameof(Tier), nameof(Tier.Ci))];
}

/// <summary>A row of a theory that runs in <see cref="Tier.Ci"/>. It stands in place of <c>[InlineData]</c>, for further seeds.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class CiTierDataAttribute(params object[] arguments) : DataAttribute
{
    public override bool SupportsDiscoveryEnumeration() => true;

    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker) =>
        new([new TheoryDataRow(arguments).WithTrait(nameof(Tier), nameof(Tier.Ci))]);
}

/// <summary>Puts tests into <see cref="Tier.Full"/>, and into the part that runs them.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class FullTierAttribute(Part part) : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        [new(nameof(Tier), nameof(Tier.Full)), new(nameof(Part), part.ToString())];
}

/// <summary>Runs tests of a lower tier again in a part of <c>.ci/full</c>, which has the real image and runs more rounds.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class RunsAgainInAttribute(Part part) : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(nameof(Part), part.ToString())];
}
