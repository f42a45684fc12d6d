using System.Collections.Concurrent;
using K8sConsul.Controllers.Queueing;

namespace K8sConsul.Controllers.Tests.Queueing;

public sealed class WorkQueueTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly WorkQueue<string> _queue;

    public WorkQueueTests() => _queue = new WorkQueue<string>(_time);

    public void Dispose() => _queue.Dispose();

    [Fact]
    public async Task A_key_that_is_added_often_is_given_out_once()
    {
        _queue.Add("a");
        _queue.Add("b");
        _queue.Add("a");
        Assert.Equal(2, _queue.Depth);
        Assert.Equal(["a", "b"], [await TakeAsync(), await TakeAsync()]);
    }

    [Fact]
    public async Task A_change_during_the_work_is_worked_on_afterwards_and_once()
    {
        _queue.Add("a");
        await TakeAsync();
        _queue.Add("a");
        _queue.Add("a");
        Assert.Equal(0, _queue.Depth);
        _queue.Succeeded("a", again: null);
        Assert.Equal("a", await TakeAsync());
        _queue.Succeeded("a", again: null);
        Assert.Equal(0, _queue.Depth);
    }

    [Fact]
    public async Task Pauses_grow_with_each_failure_until_a_success()
    {
        _queue.Add("a");
        List<double> pauses = [];
        for (int failure = 0; failure < 10; failure++)
        {
            await TakeAsync();
            TimeSpan pause = _queue.Failed("a");
            pauses.Add(pause.TotalSeconds);
            _time.Advance(pause - TimeSpan.FromMilliseconds(1));
            Assert.Equal(0, _queue.Depth);
            _time.Advance(TimeSpan.FromMilliseconds(1));
            Assert.Equal(1, _queue.Depth);
        }

        Assert.Equal([0.2, 0.4, 0.8, 1.6, 3.2, 6.4, 12.8, 25.6, 51.2, 60], pauses);
        await TakeAsync();
        _queue.Succeeded("a", again: null);
        _queue.Add("a");
        await TakeAsync();
        Assert.Equal(0.2, _queue.Failed("a").TotalSeconds);
    }

    [Fact]
    public async Task A_change_does_not_wait_for_the_pause_after_a_failure()
    {
        _queue.Add("a");
        await TakeAsync();
        _queue.Failed("a");
        _queue.Add("a");
        Assert.Equal("a", await TakeAsync());
        _queue.Succeeded("a", again: null);
        _time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(0, _queue.Depth);
    }

    [Theory]
    [InlineData(5, 20)]
    [InlineData(20, 5)]
    public void Of_two_delays_the_shorter_one_counts(int first, int second)
    {
        _queue.AddAfter("a", TimeSpan.FromSeconds(first));
        _queue.AddAfter("a", TimeSpan.FromSeconds(second));
        _time.Advance(TimeSpan.FromSeconds(4.9));
        Assert.Equal(0, _queue.Depth);
        _time.Advance(TimeSpan.FromSeconds(0.1));
        Assert.Equal(1, _queue.Depth);
    }

    [Fact]
    public async Task Many_workers_never_share_a_key_and_miss_no_change()
    {
        const int Keys = 5;
        int[] wanted = new int[Keys];
        int[] seen = new int[Keys];
        int[] workers = new int[Keys];
        int changing = 2;
        ConcurrentQueue<int> shared = [];
        var caughtUp = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var queue = new WorkQueue<int>(_time);
        using var stop = new CancellationTokenSource();
        Task working = Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(WorkAsync)));
        await Task.WhenAll(Enumerable.Range(0, 2).Select(seed => Task.Run(() => ChangeAsync(new Random(seed)))));
        await caughtUp.Task.WaitAsync(Eventually.Timeout);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => working);
        Assert.Empty(shared);

        async Task ChangeAsync(Random random)
        {
            for (int change = 0; change < 5000; change++)
            {
                int key = random.Next(Keys);
                Interlocked.Increment(ref wanted[key]);
                queue.Add(key);
                await Task.Yield();
            }

            Interlocked.Decrement(ref changing);
            Look();
        }

        async Task WorkAsync()
        {
            while (true)
            {
                int key = await queue.TakeAsync(stop.Token);
                if (Interlocked.Increment(ref workers[key]) != 1)
                {
                    shared.Enqueue(key);
                }

                int now = Volatile.Read(ref wanted[key]);
                await Task.Yield();
                Interlocked.Exchange(ref seen[key], now);
                Interlocked.Decrement(ref workers[key]);
                queue.Succeeded(key, again: null);
                Look();
            }
        }

        void Look()
        {
            if (Volatile.Read(ref changing) == 0 && Enumerable.Range(0, Keys).All(key => Volatile.Read(ref seen[key]) == Volatile.Read(ref wanted[key])))
            {
                caughtUp.TrySetResult();
            }
        }
    }

    private Task<string> TakeAsync() => _queue.TakeAsync(TestContext.Current.CancellationToken).AsTask().WaitAsync(Eventually.Timeout);
}
