using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests.Terminating;

/// <summary>A directory with the files of a CA that is not the mesh's, and an HTTPS server that has a certificate from it.</summary>
internal sealed class TlsSite : IDisposable
{
    private readonly X509Certificate2 _root = NewRoot();
    private readonly TcpListener _listener = new(IPAddress.Loopback, Ports.Take());
    private int _connections;

    public TlsSite() => File.WriteAllText(PathOf("ca.pem"), _root.ExportCertificatePem());

    public string Folder { get; } = Directory.CreateTempSubdirectory().FullName;

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>How many connections <see cref="Serve"/> has accepted.</summary>
    public int Connections => Volatile.Read(ref _connections);

    public static X509Certificate2 NewRoot()
    {
        CertificateRequest request = Request($"root-{Guid.NewGuid():N}", ECDsa.Create(ECCurve.NamedCurves.nistP256));
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, hasPathLengthConstraint: false, 0, critical: true));
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-2), DateTimeOffset.UtcNow.AddDays(2));
    }

    public string PathOf(string name) => Path.Combine(Folder, name);

    /// <summary>Writes <c>client.pem</c> and <c>client.key</c>.</summary>
    public void WriteClient(string name)
    {
        using X509Certificate2 client = Issue(name);
        File.WriteAllText(PathOf("client.pem"), client.ExportCertificatePem());
        File.WriteAllText(PathOf("client.key"), client.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
    }

    public SslClientAuthenticationOptions ClientOptions(string serverName) => new()
    {
        TargetHost = serverName,
        CertificateChainPolicy = Policy(),
    };

    /// <summary>Responds with the server name that it was asked for and the client's name.</summary>
    /// <param name="keepAlive">Header lines for responses after which the connection stays open; null closes it after the first.</param>
    public void Serve(string name, bool demandsCertificate = false, string? keepAlive = null)
    {
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(Issue(name), [], offline: true),
            ClientCertificateRequired = demandsCertificate,
            CertificateChainPolicy = Policy(),
        };
        _listener.Start();
        _ = Task.Run(async () =>
        {
            while (true)
            {
                Socket socket = await _listener.AcceptSocketAsync();
                Interlocked.Increment(ref _connections);
                _ = RespondAsync(socket, options, keepAlive);
            }
        });
    }

    /// <summary>Takes one connection, and agrees on HTTP/2.</summary>
    public async Task<SslStream> AcceptHttp2Async(string name)
    {
        _listener.Start();
        var tls = new SslStream(new NetworkStream(await _listener.AcceptSocketAsync(), ownsSocket: true));
        await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(Issue(name), [], offline: true),
            ApplicationProtocols = [SslApplicationProtocol.Http2],
        });
        return tls;
    }

    public void Dispose()
    {
        _listener.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    private static CertificateRequest Request(string name, ECDsa key) => new($"CN={name}", key, HashAlgorithmName.SHA256);

    private static async Task RespondAsync(Socket socket, SslServerAuthenticationOptions options, string? keepAlive)
    {
        await using var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        try
        {
            await tls.AuthenticateAsServerAsync(options);
            using var reader = new StreamReader(tls, leaveOpen: true);
            string body = $"sni={tls.TargetHostName} client={tls.RemoteCertificate?.Subject}";
            string headers = keepAlive ?? "Connection: close\r\n";
            byte[] response = Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\n{headers}Content-Length: {body.Length}\r\n\r\n{body}");
            while (await reader.ReadLineAsync() is { } line)
            {
                // The request's head has no meaning here.
                if (line.Length > 0)
                {
                    continue;
                }

                await tls.WriteAsync(response);
                if (keepAlive is null)
                {
                    break;
                }
            }

            await tls.ShutdownAsync();
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            // The tests look at the client's side of a failed handshake.
        }
    }

    private X509ChainPolicy Policy() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        CustomTrustStore = { _root },
    };

    private X509Certificate2 Issue(string name)
    {
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = Request(name, key);
        var names = new SubjectAlternativeNameBuilder();
        if (IPAddress.TryParse(name, out IPAddress? ip))
        {
            names.AddIpAddress(ip);
        }
        else if (name.Contains("://", StringComparison.Ordinal))
        {
            names.AddUri(new Uri(name));
        }
        else
        {
            names.AddDnsName(name);
        }

        request.CertificateExtensions.Add(names.Build());
        DateTimeOffset now = DateTimeOffset.UtcNow;
        return request.Create(_root, now.AddDays(-1), now.AddDays(1), RandomNumberGenerator.GetBytes(8)).CopyWithPrivateKey(key);
    }
}
