using K8sConsul.Clustering.Locks;
using K8sConsul.State.Transactions;

namespace K8sConsul.Clustering.Tests.Locks;

public sealed class LockDelayTableTests
{
    private readonly LockDelayTable _table = new();

    [Fact]
    public void A_lock_delay_holds_for_its_time_and_a_shorter_one_does_not_end_it()
    {
        _table.Add(new LockDelay("a", Seconds(15)), Seconds(0));
        _table.Add(new LockDelay("a", Seconds(5)), Seconds(0));

        Assert.False(_table.IsDelayed("b", Seconds(0)));
        Assert.True(_table.IsDelayed("a", Seconds(14.9)));
        Assert.False(_table.IsDelayed("a", Seconds(15)));
    }

    [Fact]
    public void The_end_of_a_shorter_delay_does_not_remove_a_longer_one()
    {
        _table.Add(new LockDelay("a", Seconds(5)), Seconds(0));
        _table.Add(new LockDelay("a", Seconds(15)), Seconds(0));
        _table.Add(new LockDelay("b", Seconds(1)), Seconds(6));

        Assert.True(_table.IsDelayed("a", Seconds(6)));
    }

    /// <summary>A follower never looks a key up, and must still forget the delays that are over.</summary>
    [Fact]
    public void Delays_that_are_over_do_not_pile_up()
    {
        for (int i = 0; i < 10_000; i++)
        {
            _table.Add(new LockDelay($"key{i}", Seconds(15)), Seconds(i));
        }

        Assert.InRange(_table.Count, 1, 16);
        Assert.True(_table.IsDelayed("key9999", Seconds(10_000)));
    }

    private static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);
}
