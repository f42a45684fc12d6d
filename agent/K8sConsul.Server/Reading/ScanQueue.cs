using K8sConsul.Api;

namespace K8sConsul.Server.Reading;

/// <summary>Lets reads of whole tables take turns once they have become slow. Any thread may call it.</summary>
/// <remarks>
/// Requests, sockets and Raft's loop share the queue of the thread pool. Behind some dozens of reads of a large table, a heartbeat would
/// wait for seconds. Here the reads wait without a thread, and each goes to the end of the pool's queue when its turn has come.
/// </remarks>
internal sealed class ScanQueue(TimeProvider time)
{
    private static readonly TimeSpan SlowMin = TimeSpan.FromMilliseconds(2);

    /// <summary>A read that takes longer goes on beside the next one, so that it cannot hold up all others.</summary>
    private static readonly TimeSpan TurnMax = TimeSpan.FromSeconds(1);

    /// <summary>The beginnings of the paths whose cost may follow the size of a table.</summary>
    private static readonly string[] Paths =
    [
        "/v1/health/state/", "/v1/catalog/nodes", "/v1/catalog/services", "/v1/internal/ui/", "/v1/coordinate/nodes", "/v1/session/list",
        "/v1/acl/tokens", "/v1/kv/", KvPaths.Changes, KvPaths.List, KvPaths.Family,
    ];

    /// <summary>For each of <see cref="Paths"/>, whether its last read was slow. A lost update only delays the next decision.</summary>
    private readonly bool[] _isSlow = new bool[Paths.Length];

    private readonly Lock _lock = new();

    /// <summary>Completes when all reads that have queued so far have had their turn.</summary>
    private Task _last = Task.CompletedTask;

    public static bool IsScan(ApiRequest request) => KindOf(request) >= 0;

    /// <param name="request">One for which <see cref="IsScan"/> is true.</param>
    public async ValueTask<T> RunAsync<T>(ApiRequest request, Func<T> read, CancellationToken cancellationToken)
    {
        int kind = KindOf(request);
        if (!_isSlow[kind])
        {
            return Measure(kind, read);
        }

        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task former;
        lock (_lock)
        {
            former = _last;
            _last = ended.Task;
        }

        try
        {
            await former.ConfigureAwait(false);
            await Task.Yield();
            cancellationToken.ThrowIfCancellationRequested();
            await using ITimer overrun = time.CreateTimer(_ => ended.TrySetResult(), state: null, TurnMax, Timeout.InfiniteTimeSpan);
            return Measure(kind, read);
        }
        finally
        {
            ended.TrySetResult();
        }
    }

    /// <returns>The index in <see cref="Paths"/>, or -1.</returns>
    private static int KindOf(ApiRequest request)
    {
        if (request.Path.StartsWith("/v1/kv/", StringComparison.Ordinal) && !request.Query.Has("recurse") && !request.Query.Has("keys"))
        {
            return -1;
        }

        for (int kind = 0; kind < Paths.Length; kind++)
        {
            if (request.Path.StartsWith(Paths[kind], StringComparison.Ordinal))
            {
                return kind;
            }
        }

        return -1;
    }

    private T Measure<T>(int kind, Func<T> read)
    {
        long started = time.GetTimestamp();
        T result = read();
        _isSlow[kind] = time.GetElapsedTime(started) >= SlowMin;
        return result;
    }
}
