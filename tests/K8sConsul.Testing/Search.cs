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
/// A row of a theory, like <c>InlineData</c>. For <c>.ci/search</c>, it becomes several rows with fresh values of the parameter
/// <c>seed</c>. The seed of a find becomes an ordinary row of the theory.
/// </summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class SearchedDataAttribute(params object[] arguments) : DataAttribute
{
    /// <summary>The number of rows in a search, which have consecutive seeds.</summary>
    public int Count { get; init; } = 3;

    public override bool SupportsDiscoveryEnumeration() => true;

    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker)
    {
        ParameterInfo seed = testMethod.GetParameters().Single(parameter => parameter.Name == "seed");
        if (FreshSeed.Requested is { } first)
        {
            return new([.. Enumerable.Range(first, Count).Select(value => RowOf(seed, value))]);
        }

        return new([RowOf(seed, arguments[seed.Position])]);
    }

    private TheoryDataRow RowOf(ParameterInfo seed, object value)
    {
        object?[] row = [.. arguments];
        row[seed.Position] = Convert.ChangeType(value, seed.ParameterType);
        return new TheoryDataRow(row).WithTrait(SearchedAttribute.Trait, "true");
    }
}
