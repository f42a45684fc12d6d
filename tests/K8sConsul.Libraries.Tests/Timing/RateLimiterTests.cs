namespace K8sConsul.Timing.Tests;

public sealed class RateLimiterTests
{
    private readonly ManualTime _time = new();
    private readonly RateLimiter _limiter;

    public RateLimiterTests() => _limiter = new RateLimiter(_time);

    [Theory]
    [InlineData(0, 0)]
    [InlineData(0.25, 0)]
    [InlineData(0.5, 1)]
    [InlineData(1, 2)]
    [InlineData(3600, 3)]
    public void After_a_burst_tokens_return_at_the_rate(double seconds, int expected)
    {
        Assert.Equal(3, CountAllowed(rate: 2, burst: 3));
        _time.Advance(TimeSpan.FromSeconds(seconds));
        Assert.Equal(expected, CountAllowed(rate: 2, burst: 3));
    }

    [Fact]
    public void A_lower_burst_applies_at_once()
    {
        Assert.True(_limiter.TryTake(rate: 1, burst: 100));
        Assert.Equal(2, CountAllowed(rate: 1, burst: 2));
    }

    [Fact]
    public void An_infinite_rate_allows_everything() => Assert.Equal(10, CountAllowed(double.PositiveInfinity, burst: 0));

    [Theory]
    [InlineData(0, 1.5)]
    [InlineData(1, 0.5)]
    [InlineData(1.5, 0)]
    public void Reservations_beyond_the_burst_queue_up(double seconds, double expectedWait)
    {
        Assert.Equal([0, 0, 0.5, 1], Reserve(4));
        _time.Advance(TimeSpan.FromSeconds(seconds));
        Assert.Equal([expectedWait], Reserve(1));
    }

    [Fact]
    public void A_reservation_at_an_infinite_rate_fills_the_bucket()
    {
        Assert.Equal([0, 0, 0.5], Reserve(3));
        Assert.Equal(TimeSpan.Zero, _limiter.Reserve(double.PositiveInfinity, burst: 2));
        Assert.Equal([0, 0, 0.5], Reserve(3));
    }

    private int CountAllowed(double rate, int burst) => Enumerable.Range(0, 10).Count(_ => _limiter.TryTake(rate, burst));

    private double[] Reserve(int count) => [.. Enumerable.Range(0, count).Select(_ => _limiter.Reserve(rate: 2, burst: 2).TotalSeconds)];
}
