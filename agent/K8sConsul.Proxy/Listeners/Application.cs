using System.Net.Security;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Listeners;

/// <summary>A port of the local application.</summary>
internal sealed class Application
{
    /// <summary>Below the keep-alive timeout of common servers, whose closing would race with the next request.</summary>
    private static readonly TimeSpan _idleTimeout = TimeSpan.FromSeconds(1);

    private readonly ApplicationConfig _config;
    private readonly TimeProvider _time;
    private readonly ConnectionPool _pool;

    public Application(ApplicationConfig config, TimeProvider time)
    {
        _config = config;
        _time = time;
        _pool = new ConnectionPool(ConnectHttpAsync, _idleTimeout);
    }

    /// <exception cref="ConnectException">The application does not accept the connection.</exception>
    public Task<Link> ConnectAsync(CancellationToken cancellationToken) => Link.ConnectAsync(
        _config.Address ?? throw new ConnectException("the service has no port"), _config.ConnectTimeout, _time, cancellationToken);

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

    public ValueTask<Outcome> SendAsync(Exchange exchange, Protocol protocol) =>
        exchange.SendAsync(_pool, _config.Address, protocol == Protocol.Http2, retry: null);

    public void Retire() => _pool.Retire();

    private async Task<Stream> ConnectHttpAsync(bool http2, CancellationToken cancellationToken)
    {
        Link link = await ConnectAsync(cancellationToken);
        try
        {
            if (_config.UsesTls)
            {
                // Only for HTTPS probes, on loopback. The kubelet does not verify the certificate either.
                var options = new SslClientAuthenticationOptions
                {
                    CertificateChainPolicy = new() { DisableCertificateDownloads = true, RevocationMode = default },
                    RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
                };
                await link.StartTls().AuthenticateAsClientAsync(options, cancellationToken);
            }

            return link.Stream;
        }
        catch
        {
            link.Dispose();
            throw;
        }
    }
}
