using K8sConsul.Logging;
using K8sConsul.Outcomes;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Loops;

/// <summary>
/// Runs the background loops of a process. A loop that throws, or returns unexpectedly, is logged, counted and listed in
/// <see cref="Failures"/>. It then starts again after a growing pause, or ends the process, as it was declared. It is thread-safe.
/// </summary>
/// <param name="endProcess">Asks the process to shut down and exit with an error. It must not wait for that.</param>
public sealed partial class LoopOwner(ILogger logger, TimeProvider time, Action endProcess)
{
    /// <summary>A loop has recovered when it has run for this long since its restart.</summary>
    public static readonly TimeSpan RecoveryTime = TimeSpan.FromMinutes(1);

    public static readonly ExponentialBackoff Backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

    private readonly Lock _gate = new();

    // Guarded by _gate, and so are the members of each entry.
    private readonly HashSet<Entry> _entries = [];
    private long _failureCount;

    /// <summary>Shows each failing loop as a job of the kind <see cref="JobKinds.AgentTask"/>, until it recovers. It may be null.</summary>
    public JobBoard? Jobs { get; init; }

    /// <summary>The failures of all loops since the start.</summary>
    public long FailureCount => Interlocked.Read(ref _failureCount);

    /// <summary>The loops that are running now. Those that wait for their restart are not among them.</summary>
    public IReadOnlyList<Loop> Running
    {
        get
        {
            lock (_gate)
            {
                return [.. _entries.Where(static entry => entry.Attempt is not null).Select(static entry => entry.Loop)];
            }
        }
    }

    /// <summary>The loops that have failed, and have neither recovered, finished nor been stopped since.</summary>
    public IReadOnlyList<LoopFailure> Failures
    {
        get
        {
            lock (_gate)
            {
                return [.. _entries.Select(CurrentFailure).OfType<LoopFailure>()];
            }
        }
    }

    /// <summary>The failed loops that are not running now, because they wait for their restart or have ended the process.</summary>
    public IReadOnlyList<LoopFailure> Down
    {
        get
        {
            lock (_gate)
            {
                return [.. _entries.Where(static entry => entry.Attempt is null).Select(CurrentFailure).OfType<LoopFailure>()];
            }
        }
    }

    /// <summary>Creates an owner without a process to end: for a component in a test, or for loops that are all restarted.</summary>
    public static LoopOwner Standalone(ILogger logger, TimeProvider time) => new(logger, time, static () => { });

    /// <summary>Runs a loop until it is cancelled, finishes or ends the process. It begins on the caller's thread.</summary>
    /// <returns>A task that does not fail, and is not cancelled.</returns>
    public async Task RunAsync(Loop loop, CancellationToken cancellationToken)
    {
        var entry = new Entry(loop);
        lock (_gate)
        {
            _entries.Add(entry);
        }

        while (!cancellationToken.IsCancellationRequested)
        {
            Exception? cause = await AttemptAsync(entry, cancellationToken).ConfigureAwait(false);
            bool isTolerated = cause is not null && loop.Tolerates?.Invoke(cause) == true;
            if (cancellationToken.IsCancellationRequested)
            {
                if (cause is not (null or OperationCanceledException) && !isTolerated)
                {
                    Interlocked.Increment(ref _failureCount);
                    LogBadStop(entry.Title, cause);
                }

                break;
            }

            if (cause is null && loop.MayFinish)
            {
                break;
            }

            TimeSpan pause = isTolerated ? Backoff.First : Report(entry, cause);
            if (loop.EndsProcess && !isTolerated)
            {
                // The entry stays, so that the failure is visible while the process shuts down.
                endProcess();
                return;
            }

            await Task.Delay(pause, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        lock (_gate)
        {
            _entries.Remove(entry);
        }
    }

    /// <summary>Runs several loops as <see cref="RunAsync(Loop, CancellationToken)"/> does, and waits for all of them.</summary>
    public Task RunAsync(IEnumerable<Loop> loops, CancellationToken cancellationToken) =>
        Task.WhenAll(loops.Select(loop => RunAsync(loop, cancellationToken)));

    /// <summary>Injects a fault, for tests: the running loops of that name are cancelled, and count as having thrown the cause.</summary>
    /// <returns>False if no such loop is running.</returns>
    public bool Fail(string name, Exception cause)
    {
        List<CancellationTokenSource> attempts = [];
        lock (_gate)
        {
            foreach (Entry entry in _entries)
            {
                if (entry.Attempt is { } attempt && string.Equals(entry.Loop.Name, name, StringComparison.Ordinal))
                {
                    entry.Injected = cause;
                    attempts.Add(attempt);
                }
            }
        }

        attempts.ForEach(static attempt => attempt.Cancel());
        return attempts.Count > 0;
    }

    /// <returns>What the loop threw, or null.</returns>
    private async Task<Exception?> AttemptAsync(Entry entry, CancellationToken cancellationToken)
    {
        // Other threads may cancel this source, so it is neither linked nor disposed.
        var attempt = new CancellationTokenSource();
        lock (_gate)
        {
            entry.Attempt = attempt;
            entry.Started = time.GetTimestamp();
        }

        Exception? cause = null;
        using (cancellationToken.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), attempt))
        {
            try
            {
                await entry.Loop.RunAsync(attempt.Token).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                cause = failure;
            }
        }

        lock (_gate)
        {
            cause = entry.Injected ?? cause;
            entry.Injected = null;
            entry.Failure = CurrentFailure(entry);
            entry.Attempt = null;
        }

        // This ends whatever the attempt has left running, so that a restart does not double it.
        await attempt.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return cause;
    }

    /// <returns>The pause before the restart.</returns>
    private TimeSpan Report(Entry entry, Exception? cause)
    {
        LoopFailure failure;
        lock (_gate)
        {
            failure = new LoopFailure(entry.Loop.Name, cause, (entry.Failure?.Streak ?? 0) + 1);
            entry.Failure = failure;
        }

        Interlocked.Increment(ref _failureCount);
        TimeSpan pause = Backoff.Pause(failure.Streak - 1);
        if (entry.Loop.EndsProcess)
        {
            LogFatal(entry.Title, cause is IOException ? "i/o error" : failure.Error, cause);
        }
        else
        {
            LogRestart(entry.Title, failure.Error, pause, cause);
        }

        string name = failure.Name;
        Jobs?.Job(JobKinds.AgentTask, name).Failed(failure.Error);
        Jobs?.Probe(JobKinds.AgentTask, () => FindError(name), name);
        return pause;
    }

    private string? FindError(string name) =>
        Failures.FirstOrDefault(failure => string.Equals(failure.Name, name, StringComparison.Ordinal))?.Error;

    private LoopFailure? CurrentFailure(Entry entry) =>
        entry.Attempt is not null && time.GetElapsedTime(entry.Started) >= RecoveryTime ? null : entry.Failure;

    [LoggerMessage(LogEvents.LoopFailed, LogLevel.Error,
        "background task failed and will be restarted: task={Task} cause={Cause} retry_in={Pause}")]
    private partial void LogRestart(string task, string cause, TimeSpan pause, Exception? error);

    [LoggerMessage(181, LogLevel.Error, "background task failed, so the process ends: task={Task} cause={Cause}")]
    private partial void LogFatal(string task, string cause, Exception? error);

    [LoggerMessage(182, LogLevel.Error, "background task failed while it was stopping: task={Task}")]
    private partial void LogBadStop(string task, Exception error);

    private sealed class Entry(Loop loop)
    {
        public Loop Loop => loop;

        public string Title => loop.Subject is null ? loop.Name : $"{loop.Name} {loop.Subject}";

        /// <summary>Cancels the running call. Null between two calls.</summary>
        public CancellationTokenSource? Attempt { get; set; }

        public long Started { get; set; }

        public LoopFailure? Failure { get; set; }

        public Exception? Injected { get; set; }
    }
}
