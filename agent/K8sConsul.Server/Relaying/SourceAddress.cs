namespace K8sConsul.Server.Relaying;

/// <summary>One address of the source, with what <see cref="SourceMonitor"/> has found out about it. Thread-safe.</summary>
internal sealed class SourceAddress(Uri url, TimeProvider time)
{
    /// <summary>Never disposed: it has no timer, and requests take its token at any time.</summary>
    private volatile CancellationTokenSource _stall = new();

    public Uri Url => url;

    /// <summary>Without TLS there is no HTTP/2, so each request needs a connection of its own.</summary>
    public bool IsPlain => url.Scheme == Uri.UriSchemeHttp;

    public ConnectionShares Connections { get; } = new(time);

    /// <summary>Cancelled while the address gives no response, although another one does.</summary>
    public CancellationToken Stalled => _stall.Token;

    /// <summary>Only one caller at a time.</summary>
    public Task SetStalledAsync(bool isStalled)
    {
        if (isStalled)
        {
            return _stall.CancelAsync();
        }

        if (_stall.IsCancellationRequested)
        {
            _stall = new CancellationTokenSource();
        }

        return Task.CompletedTask;
    }
}
