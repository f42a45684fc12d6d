namespace K8sConsul.Server.Consensus;

/// <summary>Runs synchronous work that may take seconds, such as a pass over the whole state.</summary>
/// <remarks>
/// The thread pool has as many threads as the container has cores, and adds more only slowly. Sockets, timers and Raft's loop would wait
/// for as long as such work holds those threads, so it gets a thread of its own.
/// </remarks>
internal static class LongWork
{
    /// <param name="cancellationToken">Only prevents the start of the work.</param>
    public static Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellationToken) =>
        Task.Factory.StartNew(work, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
