using System.Net;
using System.Net.Security;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Tests.Terminating;

public sealed class InstancePoolTests : MeshTest
{
    /// <summary>A retry can still use an instance that has left the catalog.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_a_change_of_its_files_an_instance_keeps_connections_unless_it_is_retired(bool isRetired)
    {
        using var site = new TlsSite();
        site.Serve("db.example", keepAlive: "");
        var transport = new SiteTransport(site) { Digest = "first" };
        ProxyConfig config = ConfigCompiler.Compile(Web.Feed([]));
        var service = new ServiceContext(Runtime, new ProxySnapshot(config, Web.Credentials, []), Web.Plane.Jobs);
        var address = new InstanceAddress(new IPEndPoint(IPAddress.Loopback, site.Port), "db", "dc1");
        var instance = new Instance(address, config.Clusters.Single() with { Outside = transport }, service);
        if (isRetired)
        {
            instance.Retire();
        }

        transport.Digest = "second";
        await CallAsync(instance.Pool).InTimeAsync();
        await CallAsync(instance.Pool).InTimeAsync();

        Assert.Equal(isRetired ? 2 : 1, site.Connections);
        instance.Retire();
    }

    private static async Task CallAsync(ConnectionPool pool)
    {
        var signal = new Signal();
        HttpStream callee =
            pool.TryOpen(VersionChoice.Http1, signal) ?? await pool.OpenAsync(VersionChoice.Http1, signal, CancellationToken.None);
        callee.SendHead(new MessageHead(new HeaderList()) { Method = "GET", Target = "/" });
        callee.Flush();
        while (!callee.IsSent || callee.TakeResponse() is null)
        {
            await signal.WaitAsync();
        }

        // The site sends its body in the same TLS record as the head.
        Assert.Equal(BodyState.Data, callee.Peek(out ReadOnlySpan<byte> body));
        callee.Consume(body.Length);
        Assert.Equal(BodyState.Ended, callee.Peek(out _));
        callee.Close(Http2Error.Cancel);
    }

    private sealed record SiteTransport(TlsSite Site) : TlsTransport
    {
        public string? Digest { get; set; }

        public override SslClientAuthenticationOptions TlsOptions(InstanceAddress instance, Offer offer, ServiceContext service) =>
            Site.ClientOptions("db.example");

        public override string? DigestOfFiles(ServiceContext service) => Digest;
    }
}
