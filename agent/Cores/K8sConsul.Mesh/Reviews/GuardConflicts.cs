namespace K8sConsul.Mesh.Reviews;

/// <summary>Tells whether two sets of guards exclude each other. In doubt, they do not.</summary>
internal sealed class GuardConflicts(IEnumerable<JwtProvider> providers, ReviewBudget budget)
{
    private const int ComparisonsPerStep = 16;

    private readonly ILookup<string, JwtProviderSpec> _providers =
        providers.ToLookup(static provider => provider.Name, static provider => provider.Spec, StringComparer.Ordinal);

    public bool NoClientPasses(RuleGuards first, RuleGuards second) =>
        HaveNoCommonAddress(first.Addresses, second.Addresses) || HaveNoCommonTokens(first.Jwt, second.Jwt);

    private static IReadOnlyList<JwtLocation> LocationsOf(JwtProviderSpec provider) =>
        provider.Locations.Count > 0 ? provider.Locations : JwtProviderSpec.DefaultLocations;

    private bool HaveNoCommonAddress(IReadOnlyList<string>? first, IReadOnlyList<string>? second) =>
        first is not null
        && second is not null
        && budget.TrySpend(first.Count + second.Count + (first.Count * second.Count / ComparisonsPerStep))
        && !AddressRanges.Parse(first).Overlaps(AddressRanges.Parse(second));

    private bool HaveNoCommonTokens(JwtFilter? first, JwtFilter? second) =>
        first is { Providers.Count: > 0 }
        && second is { Providers.Count: > 0 }
        && budget.TrySpend(first.Providers.Count * second.Providers.Count)
        && first.Providers.All(one => second.Providers.All(other => Exclude(one.Name, other.Name)));

    /// <summary>A provider must accept every token in its locations, so each of two issuers needs a location of its own.</summary>
    private bool Exclude(string firstName, string secondName) =>
        _providers[firstName].FirstOrDefault() is { Issuer.Length: > 0 } first
        && _providers[secondName].FirstOrDefault() is { Issuer.Length: > 0 } second
        && first.Issuer != second.Issuer
        && !(LocationsOf(first).Except(LocationsOf(second)).Any() && LocationsOf(second).Except(LocationsOf(first)).Any());
}
