using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Benchmarks.Load;

/// <summary>TLS connections that have made one request each, and then stay open.</summary>
internal sealed class IdleConnections(int port, byte[] request) : IDisposable
{
    private readonly List<TcpClient> _clients = [];
    private readonly byte[] _buffer = new byte[16 * 1024];

    /// <exception cref="BenchmarkException">A request had no answer, or another than 200.</exception>
    public void Open(int count)
    {
        for (int i = 0; i < count; i++)
        {
            var client = new TcpClient { NoDelay = true };
            _clients.Add(client);
            client.Connect(IPAddress.Loopback, port);
            using var tls = new SslStream(client.GetStream(), leaveInnerStreamOpen: true);

            // The certificate was made a moment ago, for this server alone.
            tls.AuthenticateAsClient(new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                AllowTlsResume = false,
                CertificateChainPolicy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust },
                RemoteCertificateValidationCallback = static (_, _, _, _) => true,
            });
            Ask(tls);
        }
    }

    public void Dispose() => _clients.ForEach(static client => client.Dispose());

    private void Ask(SslStream tls)
    {
        var cursor = new AnswerCursor();
        tls.Write(request);
        int received;
        do
        {
            received = tls.Read(_buffer);
        }
        while (received > 0 && !cursor.Feed(_buffer.AsSpan(0, received)));

        if (received == 0 || cursor.StatusCode != 200)
        {
            throw new BenchmarkException("the first request of a connection was not answered with 200");
        }
    }
}
