using K8sConsul.Cli.Commands.Kv.History;

namespace K8sConsul.Cli.Tests.KeyHistory;

public sealed class PastTimeTests
{
    [Fact]
    public void A_duration_may_be_whole_days() =>
        Assert.Equal(DateTimeOffset.UnixEpoch, PastTime.Parse("2d", now: DateTimeOffset.UnixEpoch.AddHours(48)));

    [Theory]
    [InlineData("0d", null)]
    [InlineData("1h30m", "22:30:00.000")]
    [InlineData("2026-03-01 14:30", "14:30:00.000")]
    [InlineData("2026-03-01 14:30:05", "14:30:05.999")]
    [InlineData("2026-03-01 14:30:05 UTC", "14:30:05.999")]
    [InlineData("2026-03-01T15:30:05+01:00", "14:30:05.999")]
    [InlineData("2026-03-01T14:30:05.25Z", "14:30:05.250")]
    [InlineData("2026-03-01T14:30:05.123456789Z", "14:30:05.123")]
    [InlineData("14:30", null)]
    [InlineData("844", null)]
    [InlineData("", null)]
    public void A_time_is_in_UTC_unless_it_has_a_zone_and_a_whole_second_includes_its_changes(string text, string? expected)
    {
        var now = new DateTimeOffset(2026, 3, 2, 0, 0, 0, TimeSpan.Zero);

        Assert.Equal(expected, PastTime.Parse(text, now)?.UtcDateTime.ToString("HH:mm:ss.fff"));
    }
}
