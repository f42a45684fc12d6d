using System.Net;
using K8sConsul.Contracts.Client;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Serving;

/// <summary>A port that is called outside of the mesh. It is usually one of the local application.</summary>
internal sealed class Application
{
    /// <summary>Below the keep-alive timeout of common servers, whose closing would race with the next request.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromMilliseconds(800);

    private readonly ApplicationConfig _config;
    private readonly ProxyRuntime _runtime;
    private readonly ConnectionPool _pool;

    public Application(ApplicationConfig config, ProxyRuntime runtime)
    {
        _config = config;
        _runtime = runtime;
        _pool = new ConnectionPool(ConnectHttpAsync, IdleTimeout, runtime);
    }

    /// <exception cref="ConnectException">The application does not accept the connection.</exception>
    public async Task<Link> ConnectAsync(CancellationToken cancellationToken)
    {
        EndPoint address = _config.Address ?? throw new ConnectException("the service has no port");
        Link link;
        try
        {
            link = await Link.ConnectAsync(address, _config.ConnectTimeout, _runtime.Time, cancellationToken);
        }
        catch (ConnectException refused) when (refused.Error == ProxyError.ConnectionRefused && _config.Fallback is { } fallback)
        {
            link = await Link.ConnectAsync(fallback, _config.ConnectTimeout, _runtime.Time, cancellationToken);
        }

        // On this host, the kernel reports the end of the application at once.
        if (address is DnsEndPoint || (address is IPEndPoint remote && !IPAddress.IsLoopback(remote.Address)))
        {
            _runtime.Links.Watch(link);
        }

        return link;
    }

    public async Task<bool> IsListeningAsync(CancellationToken cancellationToken)
    {
        try
        {
            using Link link = await ConnectAsync(cancellationToken);
            return true;
        }
        catch (ConnectException)
        {
            return false;
        }
    }

    public ValueTask<Outcome> SendAsync(Exchange exchange, Protocol protocol) => Attempt.SendAsync(
        exchange, _pool, _config.Address, protocol == Protocol.Http2 ? VersionChoice.Http2 : VersionChoice.Http1, RetryPolicy.None);

    public void Retire() => _pool.Retire();

    private async Task<PeerLink> ConnectHttpAsync(VersionChoice choice, CancellationToken cancellationToken)
    {
        Link link = await ConnectAsync(cancellationToken);
        try
        {
            if (_config.UsesTls)
            {
                // Only for HTTPS probes, on loopback. The kubelet does not verify the certificate either.
                await link.StartTls().AuthenticateAsClientAsync(TrustedAuthorities.UnverifiedClientOptions(), cancellationToken);
            }

            return new PeerLink(link) { IsHttps = _config.UsesTls };
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            link.Dispose();
            cancellationToken.ThrowIfCancellationRequested();
            throw new ConnectException(_config.Address!, failure);
        }
    }
}
