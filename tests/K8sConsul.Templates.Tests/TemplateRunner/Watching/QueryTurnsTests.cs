using K8sConsul.TemplateRunner.Watching;

namespace K8sConsul.TemplateRunner.Tests.Watching;

public sealed class QueryTurnsTests
{
    [Theory]
    [InlineData(0, 1, 60_000)]
    [InlineData(0, 140, 60_000)]
    [InlineData(0, 141, 4964)]
    [InlineData(0, 1000, 700)]
    [InlineData(0, 100_000, 100)]
    [InlineData(2000, 1000, 60_000)]
    [InlineData(16, 28, 2500)]
    [InlineData(1, 1, 60_000)]
    [InlineData(1, 2, 2500)]
    public void Turns_are_shorter_the_more_there_are(int connectionsMax, int watched, int expectedMs)
    {
        TimeSpan wait = new QueryTurns(connectionsMax, TimeSpan.FromMinutes(1)).WaitOf(watched);
        Assert.Equal(expectedMs, (int)wait.TotalMilliseconds);
    }

    [Fact]
    public void A_turn_is_never_longer_than_the_configured_wait()
    {
        Assert.Equal(TimeSpan.FromMilliseconds(500), new QueryTurns(0, TimeSpan.FromMilliseconds(500)).WaitOf(150));
    }
}
