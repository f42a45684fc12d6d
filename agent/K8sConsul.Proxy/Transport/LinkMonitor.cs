namespace K8sConsul.Proxy.Transport;

/// <summary>Ends connections whose peer has vanished, and those of callers that have reset while nobody reads from them.</summary>
/// <remarks>
/// Keep-alive covers only a connection without data in flight; with some, Linux retransmits for 15 minutes. <c>TCP_USER_TIMEOUT</c> would
/// shorten that, but it also ends the connection of a healthy peer that has paused reading.
/// </remarks>
internal sealed class LinkMonitor(TimeProvider time) : IDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan _silenceMax = TimeSpan.FromSeconds(16);

    private readonly Lock _lock = new();
    private readonly Dictionary<Link, Action?> _links = [];
    private ITimer? _timer;

    /// <summary>A peer that has paused reading answers each probe, however long the kernel waits between two of them.</summary>
    public static bool HasVanished(TcpInfo info) => info.Unanswered >= 2 && info.Silence >= _silenceMax;

    /// <summary>Watches a link until it is disposed.</summary>
    /// <param name="abort">Given for a caller. What a callee has sent before its reset is still delivered.</param>
    public void Watch(Link link, Action? abort = null)
    {
        link.EnableKeepAlive();
        lock (_lock)
        {
            link.Monitor = this;
            _links.Add(link, abort);
            _timer ??= time.CreateTimer(static monitor => ((LinkMonitor)monitor!).Check(), this, Interval, Interval);
        }
    }

    public void Forget(Link link)
    {
        lock (_lock)
        {
            _links.Remove(link);
        }
    }

    public void Dispose() => _timer?.Dispose();

    private void Check()
    {
        KeyValuePair<Link, Action?>[] links;
        lock (_lock)
        {
            links = [.. _links];
            if (links.Length == 0)
            {
                _timer?.Dispose();
                _timer = null;
            }
        }

        foreach ((Link link, Action? abort) in links)
        {
            LinkState state = link.Probe();
            if (state != LinkState.Alive && abort is not null)
            {
                abort();
            }
            else if (state == LinkState.Vanished)
            {
                link.Reset();
            }
        }
    }
}
