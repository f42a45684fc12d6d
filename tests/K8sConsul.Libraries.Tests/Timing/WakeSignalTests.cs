namespace K8sConsul.Timing.Tests;

public sealed class WakeSignalTests
{
    private readonly ManualTime _time = new();
    private readonly WakeSignal _signal = new();

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Wakes_before_a_wait_are_remembered_as_one(int wakes)
    {
        for (int i = 0; i < wakes; i++)
        {
            _signal.Wake();
        }

        Assert.True(_signal.WaitAsync(limit: null, _time, CancellationToken.None).IsCompletedSuccessfully);
        Task second = _signal.WaitAsync(limit: null, _time, CancellationToken.None);
        Assert.True(_signal.IsIdle);
        _signal.Wake();
        await second;
    }

    [Theory]
    [InlineData(-5, 0)]
    [InlineData(0, 0)]
    [InlineData(60, 60)]
    [InlineData(100_000_000, 86_400)]
    public async Task A_wait_ends_at_its_limit(int limitSeconds, int dueSeconds)
    {
        Task waiting = _signal.WaitAsync(TimeSpan.FromSeconds(limitSeconds), _time, CancellationToken.None);
        Assert.Equal(TimeSpan.FromSeconds(dueSeconds), _time.NextDue);
        _time.Advance(TimeSpan.FromSeconds(dueSeconds));
        await waiting;
    }

    [Fact]
    public async Task A_wake_stops_the_timer_of_its_wait()
    {
        Task waiting = _signal.WaitAsync(TimeSpan.FromSeconds(1), _time, CancellationToken.None);
        _signal.Wake();
        await waiting;
        Assert.Equal(0, _time.Armed);
    }

    /// <summary>A loop copies a number after each wake. Whenever the loop is idle, the copy must be current.</summary>
    [Fact]
    public async Task An_idle_loop_has_handled_every_earlier_wake()
    {
        const int Wakes = 200_000;
        var wake = new WakeSignal();
        using var stop = new CancellationTokenSource();
        int told = 0;
        int seen = 0;
        Task loop = Task.Run(async () =>
        {
            while (true)
            {
                Volatile.Write(ref seen, Volatile.Read(ref told));
                await wake.WaitAsync(limit: null, TimeProvider.System, stop.Token);
            }
        });

        // On a busy machine each wake waits for the scheduler, and all of them would take a quarter of an hour.
        using var enough = new CancellationTokenSource(TimeSpan.FromSeconds(10));
        for (int i = 1; i <= Wakes && !enough.IsCancellationRequested; i++)
        {
            Volatile.Write(ref told, i);
            wake.Wake();
            SpinWait.SpinUntil(() => wake.IsIdle);
            Assert.Equal(i, Volatile.Read(ref seen));
        }

        await stop.CancelAsync();
        await Assert.ThrowsAsync<OperationCanceledException>(() => loop);
    }
}
