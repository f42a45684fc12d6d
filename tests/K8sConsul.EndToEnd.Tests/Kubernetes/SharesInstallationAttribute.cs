using Xunit.v3;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>The test needs the chart with its default values, and gets it from <see cref="SharedKubernetes.InstalledAsync"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class SharesInstallationAttribute : Attribute, ITraitAttribute
{
    private const string Trait = "Installation";

    public static bool IsOn(IReadOnlyDictionary<string, IReadOnlyCollection<string>> traits) => traits.ContainsKey(Trait);

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(Trait, "Shared")];
}
