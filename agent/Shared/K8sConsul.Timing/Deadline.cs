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

    public void StopTimer() => _source.CancelAfter(Timeout.InfiniteTimeSpan);

    public void Dispose()
    {
        _link.Dispose();
        _source.Dispose();
    }
}
