using System.Collections.Immutable;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text.Json;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Http2;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

/// <summary>The <c>:scheme</c> of a request in the mesh. Kestrel resets a request whose scheme is not that of its connection.</summary>
public sealed class SchemeTests : MeshTest
{
    [Fact]
    public async Task An_application_behind_a_TCP_sidecar_gets_http()
    {
        Sidecar db = await AddServiceAsync(http2: true);
        db.Config["protocol"] = "tcp";
        Apply(Grpc);

        Assert.Equal("200 db GET /", await CallAsync());
    }

    [Theory]
    [InlineData(true, "https")]
    [InlineData(false, "http")]
    public async Task Of_the_peers_that_are_not_our_proxy_only_a_native_application_gets_https(bool isNative, string scheme)
    {
        int port = Ports.Take();
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        var entry = new { Service = new { Address = "127.0.0.1", Port = port, Connect = new { Native = isNative } } };
        IReadOnlyList<CatalogInstance> instances = CatalogReader.Instances(JsonSerializer.SerializeToElement(new[] { entry }), "db", "dc1");
        ProxyConfig config = ConfigCompiler.Compile(Web.Feed(Entries(Grpc)));
        Web.Plane.Apply(new ProxySnapshot(config, Web.Credentials, config.Clusters.ToImmutableDictionary(it => it.Query, _ => instances)));

        Task<string> call = CallAsync();
        await using var tls = new SslStream(new NetworkStream(await listener.AcceptSocketAsync().InTimeAsync(), ownsSocket: true));
        await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = TestCa.Shared.Credentials("db").Certificate,
            ApplicationProtocols = [SslApplicationProtocol.Http2],
        });
        using Http2Peer server = await Http2Peer.ServerAsync(tls);
        byte[] block = (await server.ReceiveAsync(Http2Type.Headers)).Payload;
        await server.SendAsync(Http2Type.Headers, Http2Peer.EndOfStreamAndHeaders, 1, [0x88]);

        Assert.Equal(scheme, new HpackDecoder().Decode(block, HeadLimits.Request)!.Text(":scheme"));
        Assert.Equal("200 ", await call);
    }
}
