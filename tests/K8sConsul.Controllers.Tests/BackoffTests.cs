namespace K8sConsul.Controllers.Tests;

public sealed class BackoffTests
{
    [Theory]
    [InlineData(0, 2)]
    [InlineData(1, 4)]
    [InlineData(3, 16)]
    [InlineData(4, 20)]
    [InlineData(29, 20)]
    [InlineData(64, 20)]
    [InlineData(int.MaxValue, 20)]
    public void A_pause_doubles_up_to_the_longest(int failures, int seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), new Backoff(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(20)).For(failures));

    [Fact]
    public void Jitter_spreads_delays_and_never_undercuts_Retry_After()
    {
        var backoff = new Backoff(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(20), new Random(1));
        double[] delays = [.. Enumerable.Range(0, 200).Select(_ => backoff.For(9, TimeSpan.FromSeconds(100)).TotalSeconds)];
        Assert.InRange(delays.Min(), 110, 111);
        Assert.InRange(delays.Max(), 119, 120);
    }

    [Fact]
    public void A_reset_begins_with_the_first_pause_again()
    {
        var backoff = new Backoff(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20));
        Assert.Equal([1, 2, 4], [backoff.Next().TotalSeconds, backoff.Next().TotalSeconds, backoff.Next().TotalSeconds]);
        backoff.Reset();
        Assert.Equal(1, backoff.Next().TotalSeconds);
    }
}
