using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using k8s;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Controllers.Api;

/// <summary>How the API server is reached: the package's configuration and credentials, over a connection that notices a server that is gone.</summary>
/// <remarks>
/// A watch may be silent for minutes. Without frequent pings a peer that vanished (a node that lost power, a NAT that forgot the connection)
/// looks like one that has nothing to say: kubernetes-client/csharp issues 533 and 884. The package's own client pings every three minutes, and
/// its handler cannot be set.
/// </remarks>
internal static class KubeConnection
{
    /// <param name="authorityFile">The file from which the configuration has its CAs. Null: they never change.</param>
    public static HttpClient Open(KubernetesClientConfiguration configuration, string? authorityFile)
    {
        var handler = new SocketsHttpHandler
        {
            KeepAlivePingDelay = TimeSpan.FromSeconds(15),
            KeepAlivePingTimeout = TimeSpan.FromSeconds(10),
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.Always,
            EnableMultipleHttp2Connections = true,
            ConnectTimeout = TimeSpan.FromSeconds(10),
            ConnectCallback = ConnectAsync,

            // A server that is replaced behind its address (an upgrade of the control plane) is found again.
            PooledConnectionLifetime = TimeSpan.FromMinutes(30),
            SslOptions = TlsOptions(configuration, authorityFile),
            Proxy = new PasswordlessProxy(HttpClient.DefaultProxy),
        };
        var client = new HttpClient(handler)
        {
            BaseAddress = new Uri(configuration.Host.TrimEnd('/') + "/"),

            // Watches last for minutes; every other request brings its own limit.
            Timeout = Timeout.InfiniteTimeSpan,
        };
        if (!string.IsNullOrEmpty(configuration.TlsServerName) && client.BaseAddress.Scheme == Uri.UriSchemeHttps)
        {
            // The handler takes the name that the certificate must have from this header, and overwrites TargetHost with it.
            client.DefaultRequestHeaders.Host = configuration.TlsServerName;
        }

        return client;
    }

    /// <summary>A load balancer may speak only HTTP/1.1, which has no pings. TCP's own probes then find a lost peer as soon.</summary>
    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        Socket socket = await Dialer.ConnectAsync(context.DnsEndPoint, cancellationToken).ConfigureAwait(false);
        var stream = new NetworkStream(socket, ownsSocket: true);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, optionValue: true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 20);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 3);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        return stream;
    }

    private static SslClientAuthenticationOptions TlsOptions(KubernetesClientConfiguration configuration, string? authorityFile)
    {
        SslClientAuthenticationOptions options = configuration switch
        {
            // Only the user's own kubeconfig can say insecure-skip-tls-verify.
            { SkipTlsVerify: true } => TrustedAuthorities.UnverifiedClientOptions(),
            { SslCaCerts: { } anchors } when authorityFile is not null => new ClusterAuthorities(authorityFile, anchors).ClientOptions(),
            { SslCaCerts: { Count: > 0 } anchors } => new TrustedAuthorities(anchors).ClientOptions(),
            _ => TrustedAuthorities.SystemRoots.ClientOptions(),
        };
        options.ClientCertificateContext = ClientCertificate(configuration);
        return options;
    }

    private static SslStreamCertificateContext? ClientCertificate(KubernetesClientConfiguration configuration)
    {
        PemText? certificate = Pem(configuration.ClientCertificateData, configuration.ClientCertificateFilePath);
        PemText? key = Pem(configuration.ClientCertificateKeyData, configuration.ClientKeyFilePath);
        if (certificate is null || key is null)
        {
            return null;
        }

        return TlsIdentity.TryLoad(certificate, key, out string error)
            ?? throw new CryptographicException($"the client certificate of the kubeconfig cannot be used: {error}");
    }

    private static PemText? Pem(string? base64, string? path)
    {
        if (!string.IsNullOrEmpty(base64))
        {
            return PemText.Decode(Convert.FromBase64String(base64), name: string.Empty);
        }

        return string.IsNullOrEmpty(path) ? null : PemText.Decode(File.ReadAllBytes(path), path);
    }
}
