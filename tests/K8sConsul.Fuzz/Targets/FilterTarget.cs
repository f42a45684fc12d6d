using System.Text;
using System.Text.Json;
using K8sConsul.Filter;
using K8sConsul.Filter.Tests;

namespace K8sConsul.Fuzz;

/// <summary>Parses a filter, and applies it to rows like those of <c>/v1/health/service</c>.</summary>
internal static class FilterTarget
{
    private const int CategoriesMax = 2;

    public static void Run(byte[] input)
    {
        string text = Encoding.UTF8.GetString(input);

        // A known cost: each Unicode category takes up to 40 MB to compile, and nothing limits their number in a filter.
        if (text.AsSpan().Count(@"\p") + text.AsSpan().Count(@"\P") > CategoriesMax)
        {
            return;
        }

        if (!FilterExpression.TryParse(text, out FilterExpression? expression, out string? error)
            || !expression.TryBind(HealthRows.Schema, out Predicate<HealthRows.Row>? keeps, out error))
        {
            Require.That(!string.IsNullOrEmpty(error), "a refused filter has no error");
            return;
        }

        if (!FilterExpression.TryParse($"not ({text})", out FilterExpression? negated, out error))
        {
            Require.That(error.Contains("than the limit", StringComparison.Ordinal), $"the negation is refused: {error}");
            return;
        }

        Require.That(negated.TryBind(HealthRows.Schema, out Predicate<HealthRows.Row>? drops, out error), $"the negation fails: {error}");
        Require.That(HealthRows.All.All(row => keeps(row) != drops(row)), "a filter and its negation agree on a row");
    }

    /// <summary>The expressions that were compared with Consul.</summary>
    public static IEnumerable<byte[]> Seeds() => File.ReadLines("tests/K8sConsul.Libraries.Tests/Filter/Testdata/health.txt")
        .Where(line => line.StartsWith("? ", StringComparison.Ordinal))
        .Select(line => JsonElement.Parse(line.AsSpan(2)).GetString()!)
        .Append(new string('(', FilterLimits.DepthMax - 1) + "Node.Node == w3" + new string(')', FilterLimits.DepthMax - 1))
        .Select(Encoding.UTF8.GetBytes);
}
