using System.Net.Security;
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
        await AddInstanceAsync("dc1", "cache", name: "cache");
        ApplyEverywhere();

        await using SslStream caller = await ConnectAsync(NameOf("cache", "dc1"));

        Assert.Equal("closed", await SendRawAsync(caller));
    }

    private async Task<SslStream> ConnectAsync(string serverName)
    {
        var tls = new SslStream(await ConnectAsync(_gateway.Port));
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = serverName,
            ClientCertificateContext = TestPeer.East.Credentials("web").Certificate,
            CertificateChainPolicy = Web.Credentials.ChainPolicy(DateTimeOffset.UtcNow),
            RemoteCertificateValidationCallback = (_, _, _, errors) => !errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors),
        });
        return tls;
    }
}
