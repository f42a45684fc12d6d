using System.Diagnostics;
using System.Net.Sockets;

namespace K8sConsul.Testing;

/// <summary>Polls for what other tasks or processes bring about. A timeout says what had not happened.</summary>
public static class Eventually
{
    /// <summary>A bound for broken code, not for slow machines. Time in which the process does not run counts only in part.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    /// <summary>A pause that takes longer was stretched by a stopped or starved process, and counts as this long.</summary>
    private static readonly TimeSpan CountedPauseMax = TimeSpan.FromSeconds(1.25);

    public static async Task<T> GetAsync<T>(string what, Func<Task<T?>> ask, Func<string>? explain = null, TimeSpan? timeout = null)
        where T : class
    {
        TimeSpan longest = timeout ?? Timeout;
        TimeSpan waited = TimeSpan.Zero;
        string last;
        while (true)
        {
            long asked = Stopwatch.GetTimestamp();
            try
            {
                if (await ask() is { } found)
                {
                    return found;
                }

                last = "not yet";
            }
            catch (Exception failure) when (failure is HttpRequestException or IOException or SocketException or OperationCanceledException)
            {
                last = failure.Message;
            }

            // The last poll begins after the bound, so a stop during a poll cannot end the wait.
            if (waited >= longest)
            {
                throw new TimeoutException($"{what}: not within {longest.TotalSeconds:0} s ({last}) {explain?.Invoke()}");
            }

            TimeSpan lastPoll = Stopwatch.GetElapsedTime(asked);
            waited += lastPoll + await CountAsync(Task.Delay(Pause(waited, lastPoll)));
        }
    }

    public static Task TrueAsync(string what, Func<Task<bool>> ask, Func<string>? explain = null, TimeSpan? timeout = null) =>
        GetAsync(what, async () => await ask() ? "yes" : null, explain, timeout);

    public static async Task TrueAsync(Func<bool> condition, string what)
    {
        TimeSpan waited = TimeSpan.Zero;
        for (long asked = Stopwatch.GetTimestamp(); !condition(); asked = Stopwatch.GetTimestamp())
        {
            Assert.True(waited < Timeout, $"has not happened: {what}");
            waited += Stopwatch.GetElapsedTime(asked);
            waited += await CountAsync(Task.Delay(TimeSpan.FromMilliseconds(2), TestContext.Current.CancellationToken));
        }
    }

    public static async Task<T> InTimeAsync<T>(this Task<T> task)
    {
        await ((Task)task).InTimeAsync();
        return await task;
    }

    public static async Task InTimeAsync(this Task task)
    {
        CancellationToken cancellationToken = TestContext.Current.CancellationToken;

        // It counts pauses instead of reading the clock, so a stop of any length uses up only one.
        for (TimeSpan waited = TimeSpan.Zero; !task.IsCompleted; waited += PauseMax)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (waited >= Timeout)
            {
                throw new TimeoutException($"the task has not ended within {Timeout.TotalSeconds:0} s");
            }

            await task.WaitAsync(PauseMax, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        await task;
    }

    public static Task<T> InTimeAsync<T>(this ValueTask<T> task) => task.AsTask().InTimeAsync();

    public static Task InTimeAsync(this ValueTask task) => task.AsTask().InTimeAsync();

    /// <summary>Ends a loop that runs until it is told to stop, and shows its failure if it had one.</summary>
    public static async Task EndAsync(this CancellationTokenSource stop, Task running)
    {
        await stop.CancelAsync();
        try
        {
            await running.InTimeAsync();
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // As asked.
        }
    }

    /// <returns>How much of the bound the pause has used.</returns>
    private static async Task<TimeSpan> CountAsync(Task pause)
    {
        long started = Stopwatch.GetTimestamp();
        await pause;
        return TimeSpan.FromTicks(Math.Min(Stopwatch.GetElapsedTime(started).Ticks, CountedPauseMax.Ticks));
    }

    /// <summary>Backs off with the cost of a poll, which may start a process, and with the length of the wait.</summary>
    private static TimeSpan Pause(TimeSpan waited, TimeSpan lastPoll) =>
        TimeSpan.FromTicks(Math.Clamp((lastPoll + (waited / 50)).Ticks, PauseMin.Ticks, PauseMax.Ticks));
}
