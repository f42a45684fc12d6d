using K8sConsul.Api;
using K8sConsul.Outcomes;
using K8sConsul.Server.Certificates;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Certificates;

/// <summary>One version of the CA's status, as this agent has received it.</summary>
/// <param name="Replaced">Completes when there is a newer one.</param>
internal sealed record CaVersion(CaStatus Status, DateTimeOffset ReceivedAt, Task Replaced);

/// <summary>Follows the CA with one blocking query, from its first use on. The last version stays while no server responds.</summary>
internal sealed partial class CaWatch(ApiHandler send, ApiSource source, TimeProvider time, Func<double> random, ILogger logger)
{
    private static readonly ExponentialBackoff _backoff = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(8));

    private readonly TaskCompletionSource _used = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new();
    private TaskCompletionSource _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile CaVersion? _current;
    private DateTimeOffset? _failingSince;

    /// <summary>Counts each read of the CA after the first.</summary>
    public Job Job { get; init; } = JobBoard.Unread().Job(JobKinds.Leaf);

    /// <summary>Null before the first use.</summary>
    public CaVersion? Current => _current;

    /// <summary>For how long the servers have not responded.</summary>
    public TimeSpan Age
    {
        get
        {
            lock (_lock)
            {
                return (time.GetUtcNow() - _failingSince) ?? TimeSpan.Zero;
            }
        }
    }

    /// <exception cref="ApiRefusedException">This is the first use, and the servers have no CA or do not respond.</exception>
    public async ValueTask<CaVersion> GetAsync(CancellationToken cancellationToken)
    {
        if (_current is { } current)
        {
            return current;
        }

        CaStatus status = await FetchAsync(minIndex: 0, cancellationToken).ConfigureAwait(false);
        lock (_lock)
        {
            current = _current ??= new CaVersion(status, time.GetUtcNow(), _replaced.Task);
        }

        _used.TrySetResult();
        return current;
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await _used.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        int failures = 0;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                // The index may have gone back during an outage.
                Publish(await FetchAsync(failures == 0 ? _current!.Status.Index : 0, cancellationToken).ConfigureAwait(false));
                failures = 0;
                Job.Succeeded();
            }
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                lock (_lock)
                {
                    _failingSince ??= time.GetUtcNow();
                }

                LogFailed(failure.Message);
                Job.Failed(failure.Message);
                await Task.Delay(_backoff.Pause(failures++) * (1 + random()), time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async Task<CaStatus> FetchAsync(ulong minIndex, CancellationToken cancellationToken)
    {
        CaStatus status = await CaStatus.FetchAsync(send, source, minIndex, initialize: true, cancellationToken).ConfigureAwait(false);
        return status.ActiveRoot is null ? throw ApiRefusedException.Failed("CA has not finished initializing") : status;
    }

    private void Publish(CaStatus status)
    {
        lock (_lock)
        {
            _failingSince = null;
            CaStatus known = _current!.Status;
            if ((known.Index, known.RootsIndex, known.ActiveRoot?.Id) != (status.Index, status.RootsIndex, status.ActiveRoot?.Id))
            {
                TaskCompletionSource replaced = _replaced;
                _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
                _current = new CaVersion(status, time.GetUtcNow(), _replaced.Task);
                replaced.SetResult();
            }
        }
    }

    [LoggerMessage(3053, LogLevel.Warning, "cannot watch the CA roots, will retry: error={Error}")]
    private partial void LogFailed(string error);
}
