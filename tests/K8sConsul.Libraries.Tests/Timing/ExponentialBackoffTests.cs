namespace K8sConsul.Timing.Tests;

public sealed class ExponentialBackoffTests
{
    [Theory]
    [InlineData(1, 100, new double[] { 1, 2, 4, 8, 16, 32, 64, 100, 100 })]
    [InlineData(50, 1000, new double[] { 50, 100, 200, 400, 800, 1000, 1000 })]
    [InlineData(437.5, 7000, new double[] { 437.5, 875, 1750, 3500, 7000, 7000 })]
    [InlineData(500, 200, new double[] { 200, 200 })]
    [InlineData(0, 200, new double[] { 0, 0 })]
    public void Pauses_double_up_to_the_longest(double firstMs, double longestMs, double[] expectedMs)
    {
        var backoff = new ExponentialBackoff(TimeSpan.FromMilliseconds(firstMs), TimeSpan.FromMilliseconds(longestMs));
        Assert.Equal(expectedMs, Enumerable.Range(0, expectedMs.Length).Select(before => backoff.Pause(before).TotalMilliseconds));
    }

    [Theory]
    [InlineData(11, 2048)]
    [InlineData(26, 67_108_864)]
    [InlineData(27, 86_400_000)]
    [InlineData(64, 86_400_000)]
    [InlineData(int.MaxValue, 86_400_000)]
    public void A_millisecond_grows_to_a_day(int before, int expectedMs)
    {
        var backoff = new ExponentialBackoff(TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(1));
        Assert.Equal(TimeSpan.FromMilliseconds(expectedMs), backoff.Pause(before));
    }

    [Fact]
    public void A_long_first_pause_does_not_overflow() =>
        Assert.Equal(TimeSpan.MaxValue, new ExponentialBackoff(TimeSpan.FromDays(365), TimeSpan.MaxValue).Pause(int.MaxValue));

    [Theory]
    [InlineData(0, 0.0, 2)]
    [InlineData(0, 0.5, 1.5)]
    [InlineData(9, 0.0, 20)]
    [InlineData(9, 0.75, 12.5)]
    [InlineData(9, 1.0, 10)]
    [InlineData(9, null, 20)]
    public void Jitter_shortens_a_pause_by_up_to_half(int before, double? drawn, double expectedSeconds)
    {
        var backoff = new ExponentialBackoff(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(20));
        Random? random = drawn is { } value ? new FixedRandom(value) : null;
        Assert.Equal(TimeSpan.FromSeconds(expectedSeconds), backoff.PauseWithJitter(before, random));
    }

    private sealed class FixedRandom(double value) : Random
    {
        public override double NextDouble() => value;
    }
}
