namespace K8sConsul.Operator.Execution;

/// <summary>Each write waits for a disk, of Consul or of etcd. Writes at the same time share that wait.</summary>
internal static class ConcurrentWrites
{
    public const int Max = 8;

    /// <summary>Works on several independent items at a time. The first exception ends it.</summary>
    public static Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> work, CancellationToken cancellationToken) =>
        Parallel.ForEachAsync(
            items,
            new ParallelOptions { MaxDegreeOfParallelism = Max, CancellationToken = cancellationToken },
            async (item, _) => await work(item));
}
