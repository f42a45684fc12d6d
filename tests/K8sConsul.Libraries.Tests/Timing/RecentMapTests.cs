namespace K8sConsul.Timing.Tests;

public sealed class RecentMapTests
{
    private static readonly TimeSpan _period = TimeSpan.FromMinutes(1);

    private readonly ManualTime _time = new();

    [Fact]
    public void Ever_new_keys_take_the_room_of_two_periods_and_a_key_in_use_stays()
    {
        int forgotten = 0;
        var map = new RecentMap<int, string>(_period, _time) { Forgotten = (_, _) => forgotten++ };
        map.Set(-1, "used");
        for (int second = 0; second < 6000; second++)
        {
            map.Set(second, "new");
            _time.Advance(TimeSpan.FromSeconds(1));
            Assert.Equal("used", map.GetOrAdd(-1, static _ => "made again"));
            Assert.Contains(Math.Max(second - 59, 0), map.Keys);
            Assert.InRange(map.Count, 2, 123);
        }

        Assert.Equal((6001, map.Count), (map.Count + forgotten, map.Keys.Count()));
    }

    [Fact]
    public void Replacing_and_removing_keep_the_count_and_forget_nothing()
    {
        var map = new RecentMap<string, int>(_period, _time, StringComparer.OrdinalIgnoreCase)
        {
            Forgotten = static (key, _) => Assert.Fail(key),
        };
        map.Set("a", 1);
        map.Set("A", 2);
        map.Set("b", 3);

        Assert.True(map.TryRemove("b", out _));
        Assert.False(map.TryRemove("b", out _));
        Assert.True(map.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue("a", out int value));
        Assert.Equal((2, 1), (value, map.Count));
    }
}
