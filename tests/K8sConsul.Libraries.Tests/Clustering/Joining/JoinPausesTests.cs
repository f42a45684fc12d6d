using K8sConsul.Clustering.Joining;

namespace K8sConsul.Clustering.Tests.Joining;

public sealed class JoinPausesTests
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(true, false, 0, "1 1.5 2.2 3.4 5.1 7.6 11.4 17.1 25.6 30")]
    [InlineData(true, true, 0, "2 4 8 16 30 30 30 30 30 30")]
    [InlineData(true, true, 1, "1 2 4 8 30 30 30 30 30 30")]
    [InlineData(false, false, 1, "30 30 30 30 30 30 30 30 30 30")]
    public void The_first_ten_pauses_in_seconds_are(bool beginsShort, bool hasLookups, double random, string expected)
    {
        var pauses = new JoinPauses(_interval, beginsShort, hasLookups);

        IEnumerable<double> seconds = Enumerable.Range(1, 10).Select(attempts => pauses.After(attempts, random).TotalSeconds);

        Assert.Equal(expected, string.Join(' ', seconds.Select(static pause => Math.Round(pause, 1))));
    }

    [Fact]
    public void Any_number_of_attempts_gives_the_interval() =>
        Assert.Equal(_interval, new JoinPauses(_interval, BeginsShort: true, HasLookups: true).After(int.MaxValue, random: 0.5));
}
