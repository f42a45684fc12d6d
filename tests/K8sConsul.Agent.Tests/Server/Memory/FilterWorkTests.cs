using K8sConsul.Api;
using K8sConsul.Api.Filtering;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Memory;

/// <summary>The work of a filter has a bound, which ordinary filters do not reach on any number of rows.</summary>
public sealed class FilterWorkTests
{
    private static readonly CheckRecord _check = new() { Node = "n", CheckId = "c", Output = new string('a', 4000) };

    [Fact]
    public void A_filter_with_too_many_states_is_refused_before_it_runs() =>
        Assert.Equal(400, Assert.Throws<ApiRefusedException>(() => Bind(".{1,1000}x", terms: 60)).Status);

    [Fact]
    public void A_filter_that_takes_too_many_steps_is_refused_while_it_runs()
    {
        Predicate<CheckRecord> keep = Bind(@"[ab]*a[ab]{999}[ab]{999}\d", terms: 20);

        ApiRefusedException refusal = Assert.Throws<ApiRefusedException>(() => Enumerable.Repeat(_check, 30).Count(check => keep(check)));

        Assert.Equal(400, refusal.Status);
        Assert.StartsWith("The filter takes too long", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_row_brings_the_steps_that_an_ordinary_pattern_needs()
    {
        Predicate<CheckRecord> keep = Bind(".*(refused|timeout).*", terms: 1);

        Assert.Equal(0, Enumerable.Repeat(_check, 20_000).Count(check => keep(check)));
    }

    private static Predicate<CheckRecord> Bind(string pattern, int terms)
    {
        string filter = string.Join(" or ", Enumerable.Repeat($"Output matches `{pattern}`", terms));
        ApiRequest request = TestServer.Request("GET", "/v1/health/state/any", "filter=" + Uri.EscapeDataString(filter));
        return FilterSchemas.Bind(FilterSchemas.Check, request)!;
    }
}
