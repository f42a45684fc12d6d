using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace K8sConsul.Testing;

/// <summary>Lets <c>.ci/search</c> run a test that takes its seeds from <see cref="FreshSeed"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class SearchedAttribute : Attribute, ITraitAttribute
{
    internal const string Trait = "Searched";

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(Trait, "true")];
}

/// <summary>
/// Gives a theory rows for <c>.ci/search</c>, with a fresh seed for its parameter <c>seed</c>. Outside a search it adds no row.
/// The seed of a find becomes an ordinary row of the theory.
/// </summary>
/// <param name="others">The arguments for the other parameters, in their order.</param>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class FreshSeedDataAttribute(params object[] others) : DataAttribute
{
    /// <summary>The number of rows, which have consecutive seeds.</summary>
    public int Count { get; init; } = 3;

    public override bool SupportsDiscoveryEnumeration() => true;

    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker)
    {
        ParameterInfo seed = testMethod.GetParameters().Single(parameter => parameter.Name == "seed");
        if (FreshSeed.Requested is not { } first)
        {
            return new([]);
        }

        return new([.. Enumerable.Range(first, Count).Select(value => RowOf(seed, value))]);
    }

    private TheoryDataRow RowOf(ParameterInfo seed, int value)
    {
        List<object?> arguments = [.. others];
        arguments.Insert(seed.Position, Convert.ChangeType(value, seed.ParameterType));
        return new TheoryDataRow([.. arguments]).WithTrait(SearchedAttribute.Trait, "true");
    }
}
