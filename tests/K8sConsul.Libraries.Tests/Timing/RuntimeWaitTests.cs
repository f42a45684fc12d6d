using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace K8sConsul.Timing.Tests;

/// <summary>Which waits of the runtime leave something behind. The product relies on those that do not, and avoids the others.</summary>
public sealed class RuntimeWaitTests : IDisposable
{
    private const int Rounds = 100;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);

    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _pending = new TaskCompletionSource().Task;
    private readonly Task _alsoPending = new TaskCompletionSource().Task;

    /// <summary>Continuations on the pending task, registrations on the token, and timers.</summary>
    private (int Continuations, int Registrations, int Timers) Left => (Leftovers.On(_pending), Leftovers.On(_stop), _time.Armed);

    public void Dispose() => _stop.Dispose();

    [Fact]
    public void A_WhenAny_that_completes_leaves_nothing()
    {
        EndByOtherTask(other => Task.WhenAny(_pending, other));
        EndByOtherTask(other => Task.WhenAny(_pending, _alsoPending, other));
        Assert.Equal((0, 0, 0), Left);
    }

    [Fact]
    public void A_WaitAsync_that_ends_leaves_nothing()
    {
        EndByTimeout(() => _pending);
        EndByOtherTask(other => other.WaitAsync(_timeout, _time, _stop.Token));
        Assert.Equal((0, 0, 0), Left);
    }

    [Fact]
    public void A_WhenAny_inside_WaitAsync_stays_on_its_tasks()
    {
        EndByTimeout(() => Task.WhenAny(_pending, _alsoPending));
        Assert.Equal((Rounds, 0, 0), Left);
    }

    [Fact]
    public void A_WhenAny_inside_WhenAny_stays_on_its_tasks()
    {
        EndByOtherTask(other => Task.WhenAny(Task.WhenAny(_pending, _alsoPending), other));
        Assert.Equal((Rounds, 0, 0), Left);
    }

    [Fact]
    public void A_WhenAll_inside_WhenAny_stays_on_its_tasks()
    {
        EndByOtherTask(other => Task.WhenAny(Task.WhenAll(_pending, _alsoPending), other));
        Assert.Equal((Rounds, 0, 0), Left);
    }

    [Fact]
    public void An_async_method_inside_WaitAsync_stays_on_the_task_that_it_awaits()
    {
        EndByTimeout(async () => await _pending);
        Assert.Equal((Rounds, 0, 0), Left);
    }

    [Fact]
    public void A_Delay_that_loses_keeps_its_timer_and_its_registration()
    {
        EndByOtherTask(other => Task.WhenAny(Task.Delay(_timeout, _time, _stop.Token), other));
        Assert.Equal((0, Rounds, Rounds), Left);
    }

    [Fact]
    public void A_WaitAsync_that_loses_keeps_everything()
    {
        EndByOtherTask(other => Task.WhenAny(_pending.WaitAsync(_timeout, _time, _stop.Token), other));
        Assert.Equal((Rounds, Rounds, Rounds), Left);
    }

    [Fact]
    public void A_linked_source_stays_registered_until_it_is_disposed()
    {
        using (var linked = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token))
        {
            linked.Cancel();
            Assert.Equal((0, 1, 0), Left);
        }

        Assert.Equal((0, 0, 0), Left);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cancelled_read_does_not_stay_in_its_channel(bool onlyWaits)
    {
        Channel<bool>[] channels = [Channel.CreateBounded<bool>(1), Channel.CreateUnbounded<bool>()];
        WeakReference[] reads = Array.ConvertAll(channels, channel => CancelRead(channel.Reader, onlyWaits));

        // The channel removes the read on another thread.
        await Eventually.TrueAsync(AreCollected, "the channels release the cancelled reads");
        GC.KeepAlive(channels);

        bool AreCollected()
        {
            GC.Collect();
            return Array.TrueForAll(reads, static read => !read.IsAlive);
        }
    }

    /// <returns>The token source, which the read refers to.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference CancelRead(ChannelReader<bool> reader, bool onlyWaits)
    {
        using var source = new CancellationTokenSource();
        ValueTask<bool> read = onlyWaits ? reader.WaitToReadAsync(source.Token) : reader.ReadAsync(source.Token);
        source.Cancel();
        Assert.True(read.IsCanceled);
        return new WeakReference(source);
    }

    private static void EndByOtherTask(Func<Task, Task> wait)
    {
        for (int i = 0; i < Rounds; i++)
        {
            var other = new TaskCompletionSource();
            Task waiting = wait(other.Task);
            other.SetResult();
            Assert.True(waiting.IsCompletedSuccessfully);
        }
    }

    private void EndByTimeout(Func<Task> start)
    {
        for (int i = 0; i < Rounds; i++)
        {
            Task waiting = start().WaitAsync(_timeout, _time, _stop.Token);
            _time.Advance(_timeout);
            Assert.IsType<TimeoutException>(waiting.Exception?.InnerException);
        }
    }
}
