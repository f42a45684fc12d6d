using System.Diagnostics;
using System.Net.Sockets;

namespace K8sConsul.Testing;

/// <summary>Polls for what other tasks or processes bring about. A timeout says what had not happened.</summary>
public static class Eventually
{
    /// <summary>A bound for broken code, not for slow machines.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    public static async Task<T> GetAsync<T>(string what, Func<Task<T?>> ask, Func<string>? explain = null, TimeSpan? timeout = null)
        where T : class
    {
        TimeSpan longest = timeout ?? Timeout;
        long started = Stopwatch.GetTimestamp();
        string last = "no answer";
        while (Stopwatch.GetElapsedTime(started) < longest)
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

            await Task.Delay(Pause(waited: Stopwatch.GetElapsedTime(started), lastPoll: Stopwatch.GetElapsedTime(asked)));
        }

        throw new TimeoutException($"{what}: not within {longest.TotalSeconds:0} s ({last}) {explain?.Invoke()}");
    }

    public static Task TrueAsync(string what, Func<Task<bool>> ask, Func<string>? explain = null, TimeSpan? timeout = null) =>
        GetAsync(what, async () => await ask() ? "yes" : null, explain, timeout);

    public static async Task TrueAsync(Func<bool> condition, string what)
    {
        var watch = Stopwatch.StartNew();
        while (!condition())
        {
            Assert.True(watch.Elapsed < Timeout, $"has not happened: {what}");
            await Task.Delay(TimeSpan.FromMilliseconds(2), TestContext.Current.CancellationToken);
        }
    }

    public static Task<T> InTimeAsync<T>(this Task<T> task) => task.WaitAsync(Timeout, TestContext.Current.CancellationToken);

    public static Task InTimeAsync(this Task task) => task.WaitAsync(Timeout, TestContext.Current.CancellationToken);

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

    /// <summary>Backs off with the cost of a poll, which may start a process, and with the length of the wait.</summary>
    /// <remarks>The second term grows slowly, because some tests advance a fake clock by one step in each of a hundred polls.</remarks>
    private static TimeSpan Pause(TimeSpan waited, TimeSpan lastPoll) =>
        TimeSpan.FromTicks(Math.Clamp((lastPoll + (waited / 50)).Ticks, PauseMin.Ticks, PauseMax.Ticks));
}
