using System.Globalization;
using K8sConsul.Raft;
using K8sConsul.Server.Backups;
using K8sConsul.SnapshotStores;

namespace K8sConsul.Server.Tests.Backups;

public sealed class BackupRuleTests
{
    private static readonly TimeSpan _hour = TimeSpan.FromHours(1);
    private static readonly DateTime _day = new(2026, 3, 20, 0, 0, 0, DateTimeKind.Utc);

    [Theory]
    [InlineData("a", null, "10:07:00", "00:00:00")] // There is none yet.
    [InlineData("a", "10:00:00", "10:00:00", "01:00:00")]
    [InlineData("a", "10:07:00", "10:30:00", "00:30:00")] // A late one does not move the next.
    [InlineData("b", "10:07:00", "10:07:00", "00:13:00")]
    [InlineData("c", "10:07:00", "10:07:00", "00:33:00")]
    [InlineData("c", "10:40:00", "10:40:01", "00:59:59")]
    [InlineData("c", "10:39:59", "10:39:59", "00:00:01")]
    [InlineData("c", "10:40:00", "11:40:00", "00:00:00")]
    [InlineData("b", "02:20:00", "10:07:00", "00:00:00")] // The server was off.
    [InlineData("b", "10:20:00", "08:00:00", "00:00:00")] // The clock was set back.
    [InlineData("joining", "10:07:00", "10:07:00", "00:53:00")]
    public void Three_servers_save_twenty_minutes_apart(string self, string? newest, string now, string left)
    {
        BackupSchedule schedule = BackupSchedule.Of(_hour, self, ["c", "a", "b"]);
        var day = new DateTimeOffset(_day);
        Assert.Equal(Span(left), schedule.TimeUntilDue(day + Span(now), newest is null ? null : day + Span(newest)));
    }

    [Theory]
    [InlineData(10.0, 7)]
    [InlineData(90.5, 3)]
    [InlineData(604_800.0, 5)]
    public void Each_server_saves_once_in_each_interval_also_in_1970(double seconds, int servers)
    {
        for (int rank = 0; rank < servers; rank++)
        {
            var schedule = new BackupSchedule(TimeSpan.FromSeconds(seconds), rank, servers);
            DateTimeOffset start = DateTimeOffset.UnixEpoch;
            DateTimeOffset first = start + schedule.TimeUntilDue(start, start);
            Assert.InRange((first - start).TotalSeconds, 1, seconds);
            Assert.Equal(Math.Floor(seconds), schedule.TimeUntilDue(first, first).TotalSeconds);
        }
    }

    [Theory]
    [InlineData(120, 999, true, false)]
    [InlineData(121, 999, false, true)]
    [InlineData(999, 1, false, false)] // The server has just returned.
    [InlineData(999, 1, true, true)]
    [InlineData(null, 120, false, false)]
    [InlineData(null, 121, false, true)]
    [InlineData(null, 0, true, true)] // A wrong setting shows at once.
    [InlineData(-999, 999, true, true)] // The clock was set back.
    public void Two_missed_backups_are_overdue(int? ageMinutes, int uptimeMinutes, bool hasFailed, bool isOverdue)
    {
        TimeSpan? age = ageMinutes is { } minutes ? TimeSpan.FromMinutes(minutes) : null;
        Assert.Equal(isOverdue, BackupSchedule.IsOverdue(_hour, age, TimeSpan.FromMinutes(uptimeMinutes), hasFailed));
    }

    /// <summary>The times are hours since a midnight.</summary>
    [Theory]
    [InlineData("1", 1, 1, 0, "")]
    [InlineData("1 2 3 4", 4, 2, 0, "1 2")]
    [InlineData("1 2 25 26 49 50", 50, 1, 2, "1 2 25 49")]
    [InlineData("1 2 25 26 49 50", 50, 3, 3, "1 25")]
    [InlineData("23 24", 24, 1, 2, "")]
    [InlineData("1 2 25 9000", 9000, 2, 3, "1")] // A year without backups, or a jump of the clock, expires no more than an hour does.
    [InlineData("1 2 3 9000 9001 9002", 3, 2, 0, "1")] // The files of a clock that was ahead neither go nor displace others.
    public void The_newest_files_and_the_last_of_each_day_are_kept(string hours, int saved, int keep, int keepDaily, string expired)
    {
        IEnumerable<ListedSnapshot> files = hours.Split(' ').Select(static hour => At(int.Parse(hour, CultureInfo.InvariantCulture)));
        IEnumerable<ListedSnapshot> found = BackupRetention.Expired(files, _day.AddHours(saved), keep, keepDaily);
        Assert.Equal(expired, string.Join(' ', found.Reverse().Select(static file => file.File)));
    }

    [Fact]
    public void Pruning_after_each_hour_keeps_what_pruning_once_would()
    {
        List<ListedSnapshot> all = [];
        List<ListedSnapshot> kept = [];
        for (int hour = 0; hour < 30 * 24; hour++)
        {
            all.Add(At(hour));
            kept.Add(At(hour));
            kept = [.. kept.Except(BackupRetention.Expired(kept, _day.AddHours(hour), keep: 24, keepDaily: 7))];
            Assert.InRange(kept.Count, 1, 24 + 6);
        }

        Assert.Equal(all.Except(BackupRetention.Expired(all, all[^1].Time, keep: 24, keepDaily: 7)), kept);
        Assert.Equal(7, kept.DistinctBy(static file => file.Time.Date).Count());
    }

    [Theory]
    [InlineData("server-1.example.org", "server-1.example.org")]
    [InlineData("../etc", "id")]
    [InlineData("-rf", "id")]
    [InlineData("a b;c", "id")]
    [InlineData("zürich", "id")]
    public void A_file_has_the_name_of_its_node_unless_that_needs_quoting(string node, string expected)
    {
        var cluster = new ClusterId(7);
        Assert.Equal($"{expected}-{cluster}", RaftBackupSource.NameOf(node, "id", cluster));
    }

    private static TimeSpan Span(string text) => TimeSpan.Parse(text, CultureInfo.InvariantCulture);

    private static ListedSnapshot At(int hour) => new(hour.ToString(CultureInfo.InvariantCulture), SizeBytes: 1, _day.AddHours(hour));
}
