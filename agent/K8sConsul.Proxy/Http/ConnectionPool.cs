using System.Text;

namespace K8sConsul.Proxy.Http;

/// <summary>The HTTP connections to one peer. A pool is never shared by identities, even at the same address.</summary>
/// <param name="connect">Opens a connection, TLS included; its first argument says whether it will carry HTTP/2.</param>
internal sealed class ConnectionPool(Func<bool, CancellationToken, Task<Stream>> connect, TimeSpan idleTimeout)
{
    /// <summary>Bounds how long a certificate is relied on after its handshake.</summary>
    private static readonly TimeSpan _lifetime = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private HttpMessageInvoker? _client;
    private int _users;
    private bool _retired;

    /// <summary>After this much silence an HTTP/2 connection with requests is pinged, and closed if no answer comes.</summary>
    public TimeSpan PingDelay { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>Each call needs one of <see cref="Release"/>.</summary>
    public HttpMessageInvoker Acquire()
    {
        lock (_lock)
        {
            _users++;
            return _client ??= new HttpMessageInvoker(new SocketsHttpHandler
            {
                UseProxy = false,
                UseCookies = false,
                AllowAutoRedirect = false,
                ActivityHeadersPropagator = null,
                EnableMultipleHttp2Connections = true,
                KeepAlivePingDelay = PingDelay,
                KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
                MaxResponseDrainSize = 0,
                MaxResponseHeadersLength = HttpServer.HeaderKilobytesMax,
                PooledConnectionIdleTimeout = idleTimeout,
                PooledConnectionLifetime = _lifetime,
                RequestHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
                ResponseHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
                ConnectCallback = (context, cancel) => new(connect(context.InitialRequestMessage.Version.Major == 2, cancel)),
            });
        }
    }

    public void Release()
    {
        lock (_lock)
        {
            _users--;
            CloseIfUnused();
        }
    }

    /// <summary>Closes the connections once the requests in progress have ended.</summary>
    public void Retire()
    {
        lock (_lock)
        {
            _retired = true;
            CloseIfUnused();
        }
    }

    private void CloseIfUnused()
    {
        if (_retired && _users == 0)
        {
            _client?.Dispose();
            _client = null;
        }
    }
}
