using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Gateways.Mesh;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

/// <summary>A mesh gateway of a cluster that exports <c>db</c> to east, and nothing to west.</summary>
public sealed class PeerGatewayTests : MeshGatewayTest
{
    private readonly Sidecar _gateway;

    public PeerGatewayTests()
    {
        _gateway = AddGateway("dc1");
        _gateway.Peers = [TestPeer.East.Importing("db"), TestPeer.West.Importing()];
    }

    [Theory]
    [InlineData("db.default.default.east.external.TD", "db")]
    [InlineData("db.default.default.west.external.TD", null)]
    [InlineData("db.default.default.north.external.TD", null)]
    [InlineData("cache.default.default.east.external.TD", null)]
    [InlineData("v1.db.default.default.east.external.TD", null)]
    [InlineData("cache.default.dc1.internal.TD", null)]
    [InlineData("any.default.default.home.external.east.consul", "east.peer")]
    [InlineData("any.default.default.home.external.west.consul", "west.peer")]
    [InlineData("db.default.default.other.external.east.consul", null)]
    [InlineData("db.default.dc1.internal.east.consul", null)]
    public async Task It_routes_exported_services_inward_and_the_names_of_its_peers_outward(string name, string? target)
    {
        await AddInstanceAsync("dc1", "db");
        await AddInstanceAsync("dc1", "cache", name: "cache");

        var listener = (MeshListenerConfig)Assert.Single(SnapshotOf(_gateway).Config.Listeners);

        SniTarget? found = listener.Table.Find(name.Replace("TD", TestCa.TrustDomain));
        Assert.Equal((target, target?.EndsWith(".peer")), (found?.Cluster.Label, found?.IsRemote));
    }

    [Fact]
    public async Task It_closes_the_connections_of_an_export_that_is_removed_even_if_the_sidecar_has_not_heard_of_that()
    {
        (await AddInstanceAsync("dc1", "db")).Peers = _gateway.Peers;
        ApplyEverywhere();
        await using SslStream caller = await ConnectAsync(SniNames.Peered("db", "east", TestCa.TrustDomain));
        Assert.Equal("200 db GET /", await SendRawAsync(caller));

        _gateway.Peers = [TestPeer.East.Importing()];
        ApplyEverywhere();

        await Assert.ThrowsAnyAsync<IOException>(() => caller.ReadExactlyAsync(new byte[1]).InTimeAsync());
    }

    [Fact]
    public async Task A_peer_gains_nothing_by_the_internal_name_of_a_service_that_is_not_exported()
    {
        AddGateway("dc2");
        await AddInstanceAsync("dc1", "cache", name: "cache");
        ApplyEverywhere();

        await using SslStream caller = await ConnectAsync(NameOf("cache", "dc1"));

        Assert.Equal("closed", await SendRawAsync(caller));
    }

    [Theory]
    [InlineData("the peer's service", 2)]
    [InlineData("our own service", 0)]
    [InlineData("the gateway itself", 0)]
    public async Task It_relays_only_to_an_address_that_leads_to_the_peer_that_lists_it(string listed, int relayed)
    {
        Sidecar callee = await AddInstanceAsync("dc1", "db");
        callee.Credentials = listed == "the peer's service" ? TestPeer.East.Credentials("db") : callee.Credentials;
        WanAddresses[AddGateway(datacenter: "", "east")] =
            new IPEndPoint(IPAddress.Loopback, listed == "the gateway itself" ? _gateway.Port : callee.Port);
        ApplyEverywhere();

        int answered = 0;
        for (int i = 0; i < 2; i++)
        {
            byte[] hello = await Hellos.ForAsync(SniNames.Peered("db", "home", TestPeer.East.TrustDomain));
            await using NetworkStream caller = await ConnectAsync(_gateway.Port);
            await caller.WriteAsync(hello);
            answered += await AnswerAsync(caller) == Relayed ? 1 : 0;
        }

        Assert.Equal((relayed, relayed), (answered, await RelayedAsync(_gateway, "east.peer")));
    }

    private async Task<SslStream> ConnectAsync(string serverName)
    {
        var tls = new SslStream(await ConnectAsync(_gateway.Port));
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = serverName,
            ClientCertificateContext = TestPeer.East.Credentials("web").Certificate,
            CertificateChainPolicy = Web.Credentials.Roots.Policy(DateTimeOffset.UtcNow),
            RemoteCertificateValidationCallback = (_, _, _, errors) => !errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors),
        });
        return tls;
    }
}
