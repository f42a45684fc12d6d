namespace K8sConsul.Agent.Tests.Costs;

/// <summary>
/// Counts what one asynchronous call allocates, on whichever threads it runs. Other tests and the loops of an agent do not count, because
/// a thread is metered only while it runs in the call's execution context.
/// </summary>
internal sealed class FlowAllocations
{
    private static readonly AsyncLocal<FlowAllocations?> _current = new(OnSwitch);

    [ThreadStatic]
    private static long _bytesAtSwitch;

    private long _bytes;
    private int _threads;

    public static async Task<(T Result, long Bytes)> MeasureAsync<T>(Func<Task<T>> call)
    {
        var meter = new FlowAllocations();
        T result = await meter.RunAsync(call);

        // A call can end on one thread before another has returned from an earlier part of it.
        await Eventually.TrueAsync(() => Volatile.Read(ref meter._threads) == 0, "all threads have left the call");
        return (result, Interlocked.Read(ref meter._bytes));
    }

    private static void OnSwitch(AsyncLocalValueChangedArgs<FlowAllocations?> change)
    {
        long bytes = GC.GetAllocatedBytesForCurrentThread();
        if (change.PreviousValue is { } left)
        {
            Interlocked.Add(ref left._bytes, bytes - _bytesAtSwitch);
            Interlocked.Decrement(ref left._threads);
        }

        if (change.CurrentValue is { } entered)
        {
            Interlocked.Increment(ref entered._threads);
        }

        _bytesAtSwitch = bytes;
    }

    private async Task<T> RunAsync<T>(Func<Task<T>> call)
    {
        _current.Value = this;
        return await call();
    }
}
