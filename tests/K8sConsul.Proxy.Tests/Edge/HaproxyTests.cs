using System.Net.Security;
using System.Net.Sockets;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Tests.ApiGateway;

namespace K8sConsul.Proxy.Tests.Edge;

/// <summary>Behind a real load balancer, the application sees the client's address and scheme, whatever the client claims.</summary>
[CiTier]
public sealed class HaproxyTests : EdgeTest, IDisposable
{
    private const string Forged = "X-Forwarded-For: 6.6.6.6\r\nX-Forwarded-Proto: http\r\nX-Forwarded-Port: 6\r\nX-Real-IP: 6.6.6.6\r\n"
        + "Connection: X-Forwarded-For, X-Forwarded-Proto\r\n";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("k8sconsul-haproxy-");
    private readonly int _frontend = Ports.Take();

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData(Api, "send-proxy")]
    [InlineData(Api, "send-proxy-v2 proxy-v2-options crc32c")]
    [InlineData(Ingress, "send-proxy-v2")]
    public async Task In_TCP_mode_with_the_PROXY_protocol(string kind, string option)
    {
        await StartAsync(kind, new() { TrustedProxies = [Balancer], ProxyProtocol = true });
        await using BackgroundProcess haproxy = await StartHaproxyAsync("mode tcp", bind: "", option);
        await using NetworkStream client = await ConnectFromAsync(Stranger, _frontend);

        string seen = await SendRawAsync(client, Who, Forged + "X-Forwarded-Proto: https\r\n");

        Assert.Equal($"200 127.0.0.7 http {_frontend} 127.0.0.7", seen);
    }

    [Fact]
    public async Task In_TCP_mode_with_TLS_at_the_gateway()
    {
        await AddBackendAsync("db", ShowHeadersAsync);
        Forwarding = new() { TrustedProxies = [Balancer], ProxyProtocol = true };
        Certificates = Certificates.Add("shop", Models.Certificate("shop", "shop.test"));
        Serve(Listener("shop.test", Models.Host("", Models.Rule("db"))) with { Tls = new GatewayListenerTls { Certificates = ["shop"] } });
        await using BackgroundProcess haproxy = await StartHaproxyAsync("mode tcp", bind: "", "send-proxy-v2");

        Assert.Equal($"200 127.0.0.7 https {_frontend} 127.0.0.7", await CallWithTlsAsync());
    }

    [Theory]
    [InlineData(Api, "")]
    [InlineData(Api, "proto h2")]
    [InlineData(Ingress, "")]
    public async Task In_HTTP_mode_with_TLS_at_the_load_balancer(string kind, string option)
    {
        const string Mode = "mode http\n option forwardfor\n http-request set-header X-Forwarded-Proto https";
        (byte[] chain, byte[] key) = Models.Pem("shop", "shop.test");
        string pem = Path.Combine(_folder.FullName, "shop.pem");
        await File.WriteAllBytesAsync(pem, [.. chain, (byte)'\n', .. key, (byte)'\n']);
        await StartAsync(kind, new() { TrustedProxies = [Balancer] });
        await using BackgroundProcess haproxy = await StartHaproxyAsync(Mode, $"ssl crt {pem}", option);

        Assert.Equal("200 127.0.0.7,127.0.0.1 https 443 127.0.0.7", await CallWithTlsAsync());
    }

    private async Task<string> CallWithTlsAsync()
    {
        await using var tls = new SslStream(await ConnectFromAsync(Stranger, _frontend));
        SslClientAuthenticationOptions options = TrustedAuthorities.UnverifiedClientOptions();
        options.TargetHost = "shop.test";
        await tls.AuthenticateAsClientAsync(options).InTimeAsync();
        return await SendRawAsync(tls, Who, Forged, "shop.test");
    }

    private async Task<BackgroundProcess> StartHaproxyAsync(string mode, string bind, string server)
    {
        string file = Path.Combine(_folder.FullName, "haproxy.cfg");
        await File.WriteAllTextAsync(file, $"""
            global
             maxconn 100
            listen front
             {mode}
             timeout connect 1m
             timeout client 1m
             timeout server 1m
             bind 127.0.0.1:{_frontend} {bind}
             server gateway 127.0.0.1:{Port} {server}

            """);
        var haproxy = new BackgroundProcess(Testbed.Program("haproxy"), ["-db", "-f", file]);
        await haproxy.WaitUntilAsync("haproxy listens", IsListeningAsync);
        return haproxy;
    }

    private async Task<bool> IsListeningAsync()
    {
        try
        {
            await using NetworkStream probe = await ConnectAsync(_frontend);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
