using System.Text.RegularExpressions;
using K8sConsul.Benchmarks.Scenarios.Breadth.Samples;

namespace K8sConsul.Tidy.Tests;

/// <summary>The benchmark's samples cover the HTTP API. The routes come from a generated page, which another test keeps current.</summary>
public sealed partial class BreadthTests
{
    private static readonly Endpoint[] _endpoints =
    [
        .. Row().Matches(File.ReadAllText(Checkout.File("tests/results/endpoints.md")))
            .Select(static row => new Endpoint(row.Groups["method"].Value, row.Groups["path"].Value, row.Groups["count"].Success)),
    ];

    private static IEnumerable<Sample> Samples => SampleGroup.All.SelectMany(static group => group.Samples);

    private static IEnumerable<string> Unsampled => [.. UnsampledRoutes.Reasons.Keys, .. UnsampledRoutes.WithoutCounterpart];

    [Fact]
    public void Each_route_has_a_sample_or_a_reason()
    {
        IEnumerable<Endpoint> missing = _endpoints.Except(Sampled()).Where(static endpoint => !Unsampled.Contains(endpoint.Path));

        string list = string.Join(", ", missing.Select(static endpoint => $"{endpoint.Method} {endpoint.Path}"));
        Assert.True(list.Length == 0, $"Add a sample to the benchmark, or the path to {nameof(UnsampledRoutes)}: {list}");
    }

    [Fact]
    public void A_reason_is_for_a_route_that_exists_and_has_no_sample() =>
        Assert.Empty(Unsampled.Except(_endpoints.Except(Sampled()).Select(static endpoint => endpoint.Path)));

    [Fact]
    public void A_route_whose_responses_are_compared_with_those_of_Consul_has_a_counterpart() =>
        Assert.DoesNotContain(_endpoints, static known => known.IsCompared && UnsampledRoutes.WithoutCounterpart.Contains(known.Path));

    /// <summary>The option <c>--only</c> selects rows by the beginning of their names.</summary>
    [Fact]
    public void Each_sample_can_be_selected_alone() => Assert.All(
        Samples,
        static sample => Assert.Single(Samples, other => other.Name.StartsWith(sample.Name, StringComparison.Ordinal)));

    [GeneratedRegex(@"^\| (?<method>[A-Z]+) (?<path>/\S+) \|(?<count>[ |]*\d)?", RegexOptions.Multiline)]
    private static partial Regex Row();

    /// <summary>A request belongs to the longest route that matches it. A request that must fail covers no route.</summary>
    private static IEnumerable<Endpoint> Sampled() => Samples
        .Select(static sample => sample.Call)
        .OfType<HttpCall>()
        .Where(static call => call.Status == 200)
        .Select(static call => _endpoints.Where(endpoint => endpoint.Matches(call)).MaxBy(static endpoint => endpoint.Path.Length))
        .OfType<Endpoint>();

    private sealed record Endpoint(string Method, string Path, bool IsCompared)
    {
        public bool Matches(HttpCall call)
        {
            string pattern = "^" + Path.Replace("*", "[^/]+", StringComparison.Ordinal) + (Path.EndsWith('/') ? string.Empty : @"(\?|$)");
            return call.Method == Method && Regex.IsMatch(call.Path, pattern);
        }
    }
}
