using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Outside;

/// <summary>Opens the connections of an <see cref="OutsideClient"/>: directly, through a forward proxy, or to a Unix socket.</summary>
internal sealed class Connector(OutsideOptions options) : IDisposable
{
    private const int ConnectionsMax = 64;

    private readonly HttpMessageInvoker _tunnels = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseProxy = false,
        UseCookies = false,
        ActivityHeadersPropagator = null,
        SslOptions = TrustedAuthorities.SystemRoots.ClientOptions(),
    });

    public void Dispose() => _tunnels.Dispose();

    /// <param name="connectionLifetime">Zero gives each request a new connection.</param>
    public SocketsHttpHandler CreateHandler(TimeSpan connectionLifetime)
    {
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            ActivityHeadersPropagator = null,
            ConnectTimeout = options.Timeout,
            MaxConnectionsPerServer = ConnectionsMax,
            SslOptions = options.Tls ?? TrustedAuthorities.SystemRoots.ClientOptions(),
            Proxy = options.Proxy,
            PooledConnectionLifetime = connectionLifetime,
        };
        if (options.UnixSocket.Length > 0)
        {
            handler.Proxy = null;
            handler.ConnectCallback = (_, cancellationToken) =>
                DialAsync(new UnixDomainSocketEndPoint(options.UnixSocket), cancellationToken);
        }
        else if (options.LoadTls is { } loadTls)
        {
            handler.Proxy = options.Proxy is null ? null : new PlainHttpProxy(options.Proxy);
            handler.ConnectCallback = (context, cancellationToken) => ConnectAsync(context, loadTls, cancellationToken);
        }

        handler.UseProxy = handler.Proxy is not null;
        return handler;
    }

    /// <returns>The start of an error message. Empty for a direct connection.</returns>
    public string DescribeRoute(Uri url)
    {
        if (options.UnixSocket.Length > 0)
        {
            return $"through the socket {options.UnixSocket}: ";
        }

        return ProxyFor(url) is { } proxy ? $"through the proxy {OutsideUrl.Origin(proxy)}: " : string.Empty;
    }

    private static async ValueTask<Stream> DialAsync(EndPoint target, CancellationToken cancellationToken)
    {
        Socket socket = target is UnixDomainSocketEndPoint
            ? new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)
            : new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(target, cancellationToken).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private Uri? ProxyFor(Uri url) => options.Proxy is { } proxies && !proxies.IsBypassed(url) ? proxies.GetProxy(url) : null;

    /// <summary>The handler accepts a finished TLS stream, which lets each connection have its own certificates.</summary>
    private async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context, Func<string, SslClientAuthenticationOptions> loadTls, CancellationToken cancellationToken)
    {
        Uri url = context.InitialRequestMessage.RequestUri!;
        if (url.Scheme != Uri.UriSchemeHttps)
        {
            return await DialAsync(context.DnsEndPoint, cancellationToken).ConfigureAwait(false);
        }

        SslClientAuthenticationOptions tls = loadTls(url.IdnHost);
        Stream stream = ProxyFor(url) is { } proxy
            ? await TunnelAsync(proxy, url, cancellationToken).ConfigureAwait(false)
            : await DialAsync(context.DnsEndPoint, cancellationToken).ConfigureAwait(false);
        var secured = new SslStream(stream);
        try
        {
            await secured.AuthenticateAsClientAsync(tls, cancellationToken).ConfigureAwait(false);
            return secured;
        }
        catch
        {
            await secured.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>RFC 9110, section 9.3.6: after a successful CONNECT, the body of the response is the tunnel.</summary>
    private async Task<Stream> TunnelAsync(Uri proxy, Uri url, CancellationToken cancellationToken)
    {
        if (!OutsideUrl.IsHttp(proxy))
        {
            throw new OutsideException("only HTTP and HTTPS proxies are supported");
        }

        using var connect = new HttpRequestMessage(HttpMethod.Connect, proxy);
        connect.Headers.Host = $"{(url.HostNameType == UriHostNameType.IPv6 ? url.Host : url.IdnHost)}:{url.Port}";
        connect.Headers.TryAddWithoutValidation("User-Agent", options.UserAgent);
        if (options.Proxy?.Credentials?.GetCredential(proxy, "Basic") is { } user)
        {
            string pair = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user.UserName}:{user.Password}"));
            connect.Headers.ProxyAuthorization = new AuthenticationHeaderValue("Basic", pair);
        }

        HttpResponseMessage response = await _tunnels.SendAsync(connect, cancellationToken).ConfigureAwait(false);
        if (response.StatusCode != HttpStatusCode.OK)
        {
            // The handler reports the refusal of its own tunnels in the same form.
            HttpStatusCode status = response.StatusCode;
            response.Dispose();
            throw new HttpRequestException(HttpRequestError.ProxyTunnelError, "the tunnel was refused", inner: null, status);
        }

        return await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Leaves HTTPS to <see cref="TunnelAsync"/>, because the handler's own tunnels all have the same TLS options.</summary>
    private sealed class PlainHttpProxy(IWebProxy proxies) : IWebProxy
    {
        public ICredentials? Credentials { get; set; } = proxies.Credentials;

        public Uri? GetProxy(Uri destination) => proxies.GetProxy(destination);

        public bool IsBypassed(Uri host) => host.Scheme == Uri.UriSchemeHttps || proxies.IsBypassed(host);
    }
}
