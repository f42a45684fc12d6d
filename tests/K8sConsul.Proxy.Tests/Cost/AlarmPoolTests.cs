using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests.Cost;

public sealed class AlarmPoolTests
{
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(5, 1)]
    [InlineData(10, 1)]
    [InlineData(20, 2)]
    public void A_reused_alarm_wakes_only_its_new_owner_and_at_the_timeout_of_that_owner(int seconds, int wakes)
    {
        using var pool = new AlarmPool(_time);
        var first = new Loop(_time, TimeSpan.FromSeconds(10), pool);
        pool.Return(first.Alarm);

        var second = new Loop(_time, TimeSpan.FromSeconds(seconds), pool);
        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Same(first.Alarm, second.Alarm);
        Assert.Equal((0, wakes), (first.Wakes, second.Wakes));
        Assert.Equal(TimeSpan.FromSeconds(seconds), second.EndedAfter);
    }

    [Fact]
    public void A_disposed_pool_leaves_no_timer()
    {
        var pool = new AlarmPool(_time);
        var early = new Loop(_time, TimeSpan.FromSeconds(10), pool);
        var late = new Loop(_time, TimeSpan.FromSeconds(10), pool);
        Assert.Equal(2, _time.Armed);

        pool.Return(early.Alarm);
        pool.Dispose();
        pool.Return(late.Alarm);

        Assert.Equal(0, _time.Armed);
    }

    private sealed class Loop : IWakeable
    {
        private readonly TimeProvider _time;
        private readonly TimeSpan _timeout;
        private readonly long _started;

        public Loop(TimeProvider time, TimeSpan timeout, AlarmPool pool)
        {
            _time = time;
            _timeout = timeout;
            _started = time.GetTimestamp();
            Alarm = pool.Rent(this);
            Assert.False(Alarm.HasPassed(_started, timeout));
        }

        public Alarm Alarm { get; }

        public int Wakes { get; private set; }

        public TimeSpan? EndedAfter { get; private set; }

        public void Wake()
        {
            Wakes++;
            if (Alarm.HasPassed(_started, _timeout))
            {
                EndedAfter = _time.GetElapsedTime(_started);
            }
        }
    }
}
