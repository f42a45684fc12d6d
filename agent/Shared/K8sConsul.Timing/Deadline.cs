namespace K8sConsul.Timing;

/// <summary>A token that is cancelled after a timeout, or with another token.</summary>
public sealed class Deadline : IDisposable
{
    private readonly CancellationTokenSource _source;
    private readonly CancellationTokenRegistration _link;

    public Deadline(TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        _source = new CancellationTokenSource(timeout, time);
        _link = cancellationToken.Register(_source.Cancel);
    }

    public CancellationToken Token => _source.Token;

    /// <summary>Replaces the timeout by one that begins now.</summary>
    public void Restart(TimeSpan timeout) => _source.CancelAfter(timeout);

    public void StopTimer() => Restart(Timeout.InfiniteTimeSpan);

    public void Dispose()
    {
        _link.Dispose();
        _source.Dispose();
    }
}
