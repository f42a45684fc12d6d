using System.Threading.Channels;

namespace K8sConsul.Server.Datacenters;

/// <summary>
/// The writes that wait for a secondary datacenter's copy of the primary's data. A copy that begins after a write has returned contains
/// that write, so no index is needed, and the primary may run any release. All writes that wait share one copy. Thread-safe.
/// </summary>
public sealed class CatchUpQueue
{
    private static readonly TimeSpan _pauseMax = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    /// <summary>Gets an item whenever <see cref="_next"/> is set.</summary>
    private readonly Channel<bool> _wanted = Channel.CreateBounded<bool>(1);

    /// <summary>The result of the copy that has not begun yet; null while nobody wants one.</summary>
    private TaskCompletionSource<bool>? _next;

    /// <summary>Asks for a copy that begins after this call. The caller must bound its wait, because nobody may be serving.</summary>
    /// <returns>Whether that copy has succeeded.</returns>
    public Task<bool> RequestAsync()
    {
        lock (_gate)
        {
            if (_next is null)
            {
                _next = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
                _wanted.Writer.TryWrite(true);
            }

            return _next.Task;
        }
    }

    /// <summary>Makes the requested copies, one at a time, until it is cancelled.</summary>
    /// <param name="copy">A failure only goes to those who wait. The replicator's own loop makes the same copy, and reports it.</param>
    public async Task ServeAsync(Func<CancellationToken, Task> copy, TimeProvider time, CancellationToken cancellationToken)
    {
        while (true)
        {
            await _wanted.Reader.ReadAsync(cancellationToken).ConfigureAwait(false);
            TaskCompletionSource<bool> result = TakeNext();
            long started = time.GetTimestamp();
            Task copying = copy(cancellationToken);
            await copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            result.SetResult(copying.IsCompletedSuccessfully);

            // A copy reads all records of its kind, so a stream of writes must leave time for the other work.
            TimeSpan duration = time.GetElapsedTime(started);
            await Task.Delay(duration < _pauseMax ? duration : _pauseMax, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private TaskCompletionSource<bool> TakeNext()
    {
        lock (_gate)
        {
            TaskCompletionSource<bool> next = _next!;
            _next = null;
            return next;
        }
    }
}
