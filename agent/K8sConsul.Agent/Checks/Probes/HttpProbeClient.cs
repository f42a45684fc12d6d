using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Grpc.Net;
using K8sConsul.Outside;

namespace K8sConsul.Agent.Checks.Probes;

/// <summary>Chooses the route and the protocol for a request of an HTTP check. Connections are never reused.</summary>
internal sealed class HttpProbeClient(ProbeTls tls, HostResolver? guard, IWebProxy proxies) : IDisposable
{
    /// <summary>Go's bound.</summary>
    private const int UsualHeadBytesMax = 1024 * 1024;

    /// <summary>A server runs many checks whose targets others choose.</summary>
    private const int GuardedHeadBytesMax = 32 * 1024;

    private readonly ProxyTunnels _tunnels = new(proxies, OutsideOptions.DefaultUserAgent);

    private int HeadBytesMax => guard is null ? UsualHeadBytesMax : GuardedHeadBytesMax;

    /// <exception cref="HttpRequestException">There is no valid response. <see cref="HttpFailureText"/> says why.</exception>
    public async Task<ProbeResponse> SendAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        Uri? proxy = ProxyFor(request.Url);
        if (proxy is { Scheme: not ("http" or "https") })
        {
            return await SendThroughSocksAsync(request, cancellationToken).ConfigureAwait(false);
        }

        try
        {
            Stream connection = await ConnectAsync(request, proxy, protocols: null, cancellationToken).ConfigureAwait(false);
            try
            {
                List<(string, string)>? forProxy = proxy is null || request.Url.IsHttps ? null : HeadersFor(proxy);
                return await Http1Exchange.SendAsync(connection, request, forProxy, HeadBytesMax, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                await connection.DisposeAsync().ConfigureAwait(false);
                if (request.Url.IsHttps
                    && failure is HttpRequestException or IOException
                    && await TryHttp2Async(request, proxy, cancellationToken).ConfigureAwait(false) is { } response)
                {
                    return response;
                }

                throw;
            }
        }
        catch (Exception failure) when (failure is DialException or TlsHandshakeException or IOException or AuthenticationException)
        {
            throw new HttpRequestException(failure.GetBaseException().Message, failure);
        }
    }

    public void Dispose() => _tunnels.Dispose();

    private static async ValueTask<Stream> DialAsync(string host, int port, HostResolver? resolver, CancellationToken cancellationToken)
    {
        Socket socket = await GoDialer.ConnectAsync(host.Trim('[', ']'), port, resolver, cancellationToken).ConfigureAwait(false);
        try
        {
            return new GoErrorStream(new NetworkStream(socket, ownsSocket: true), socket);
        }
        catch (SocketException reset)
        {
            // A connection that the server has reset at once no longer has a remote address.
            socket.Dispose();
            throw new BrokenConnectionException($"read: {GoNetError.Text(SocketError.ConnectionReset)}", reset);
        }
    }

    /// <summary>None with a guard, because a proxy would resolve the target itself, out of the guard's sight.</summary>
    private Uri? ProxyFor(GoUrl url) =>
        guard is null && url.Origin is { } origin && !proxies.IsBypassed(origin) ? proxies.GetProxy(origin) : null;

    private List<(string, string)> HeadersFor(Uri proxy) => proxies.Credentials?.GetCredential(proxy, "Basic") is { } user
        ? [("Proxy-Authorization", "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user.UserName}:{user.Password}")))]
        : [];

    private async ValueTask<Stream> ConnectAsync(
        ProbeRequest request, Uri? proxy, List<SslApplicationProtocol>? protocols, CancellationToken cancellationToken)
    {
        GoUrl url = request.Url;
        if (proxy is not null && !url.IsHttps)
        {
            Stream toProxy = await DialAsync(proxy.IdnHost, proxy.Port, resolver: null, cancellationToken).ConfigureAwait(false);
            if (proxy.Scheme != Uri.UriSchemeHttps)
            {
                return toProxy;
            }

            SslClientAuthenticationOptions ofProxy = TrustedAuthorities.SystemRoots.ClientOptions();
            ofProxy.TargetHost = proxy.IdnHost;
            return await TlsDialer.AuthenticateAsync(toProxy, ofProxy, cancellationToken).ConfigureAwait(false);
        }

        Stream stream = proxy is null
            ? await DialAsync(url.Host, url.Port, guard, cancellationToken).ConfigureAwait(false)
            : await _tunnels.OpenAsync(url.Origin!, cancellationToken).ConfigureAwait(false);
        if (!url.IsHttps)
        {
            return stream;
        }

        SslClientAuthenticationOptions options = TlsFor(request);
        options.ApplicationProtocols = protocols;
        return await TlsDialer.AuthenticateAsync(stream, options, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>.NET would verify no name at all for an empty host.</summary>
    private SslClientAuthenticationOptions TlsFor(ProbeRequest request) =>
        tls.For(request.Check, request.Url.Host.Length == 0 ? "localhost" : request.Url.Host);

    /// <summary>
    /// For a server that speaks only HTTP/2. Consul offers that protocol at once, but a check that passed with HTTP/1.1 in an earlier
    /// release could then fail: HTTP/2 forbids renegotiation and many ciphers.
    /// </summary>
    /// <returns>Null if this fails too. The failure of HTTP/1.1 then says more.</returns>
    private async Task<ProbeResponse?> TryHttp2Async(ProbeRequest request, Uri? proxy, CancellationToken cancellationToken)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = (_, _) => ConnectAsync(request, proxy, [SslApplicationProtocol.Http2], cancellationToken),
        };
        try
        {
            return await HandlerExchange.SendAsync(handler, HttpVersion.Version20, request, HeadBytesMax, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private Task<ProbeResponse> SendThroughSocksAsync(ProbeRequest request, CancellationToken cancellationToken)
    {
        var handler = new SocketsHttpHandler
        {
            Proxy = proxies,
            SslOptions = TlsFor(request),
            ConnectCallback = (context, _) =>
                DialAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, resolver: null, cancellationToken),
        };
        return HandlerExchange.SendAsync(handler, HttpVersion.Version11, request, HeadBytesMax, cancellationToken);
    }
}
