using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.RpcServer;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Timing;

namespace K8sConsul.Server.Tests.RpcServer;

public sealed class TlsOrPlainTests : IDisposable
{
    private readonly X509Certificate2 _certificate;

    public TlsOrPlainTests()
    {
        using var authority = new TestAuthority();
        authority.Issue("server.dc1.consul").Dispose();
        _certificate = X509Certificate2.CreateFromPemFile(
            authority.PathOf("server.dc1.consul.pem"), authority.PathOf("server.dc1.consul-key.pem"));
    }

    public void Dispose() => _certificate.Dispose();

    [Theory]
    [InlineData(false, false, false, true)]
    [InlineData(false, false, true, false)]
    [InlineData(true, false, false, true)]
    [InlineData(true, false, true, false)]
    [InlineData(true, true, false, true)]
    [InlineData(true, true, true, true)]
    public async Task One_port_takes_whom_its_rules_allow(
        bool clientSpeaksTls, bool clientHasCertificate, bool serverVerifies, bool accepted)
    {
        var server = new Rules { Certificate = _certificate, VerifiesRpcClients = serverVerifies };
        var client = new Rules { Certificate = clientHasCertificate ? _certificate : null, VerifiesRpcServers = clientSpeaksTls };
        await using RpcHost host = await FakePeers.StartAsync(new FakePeers.Healthy(), FakePeers.Options with { Tls = server });
        using var pool = new RpcPool(StoppedClock.Instance, client, "dc1");
        Internal.InternalClient peer = pool.Client(host.EndPoint.ToString());
        Task call = peer.StatsAsync(new StatsRequest()).ResponseAsync.InTimeAsync();
        await (accepted ? call : Assert.ThrowsAsync<RpcException>(() => call));
        await (accepted ? OpenDirectCallAsync(peer) : Assert.ThrowsAsync<RpcException>(() => OpenDirectCallAsync(peer)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_direct_call_above_the_limit_of_connections_uses_the_open_connection(bool clientSpeaksTls)
    {
        int limit = 0;
        RpcHostOptions options = FakePeers.Options with
        {
            Tls = new Rules { Certificate = _certificate },
            ConnectionsPerClientMax = () => limit,
        };
        await using RpcHost host = await FakePeers.StartAsync(new FakePeers.Healthy(), options);
        using var pool = new RpcPool(StoppedClock.Instance, new Rules { VerifiesRpcServers = clientSpeaksTls }, "dc1");
        Internal.InternalClient peer = pool.Client(host.EndPoint.ToString());
        await OpenConnectionAsync(peer);
        limit = 1;
        await OpenDirectCallAsync(peer);
    }

    [Fact]
    public async Task A_reload_changes_new_connections_and_drops_none()
    {
        var server = new Rules { Certificate = _certificate };
        await using RpcHost host = await FakePeers.StartAsync(new FakePeers.Healthy(), FakePeers.Options with { Tls = server });
        using var before = new RpcPool(StoppedClock.Instance);
        await OpenConnectionAsync(before.Client(host.EndPoint.ToString()));
        server.VerifiesRpcClients = true;
        await AskAsync(before);
        using var after = new RpcPool(StoppedClock.Instance);
        await Assert.ThrowsAsync<RpcException>(() => AskAsync(after));

        Task AskAsync(RpcPool pool) => pool.Client(host.EndPoint.ToString()).StatsAsync(new StatsRequest()).ResponseAsync.InTimeAsync();
    }

    [Fact]
    public async Task A_verifying_channel_opens_no_connection_while_a_reload_has_turned_verification_off()
    {
        RpcHostOptions options = FakePeers.Options with { Tls = new Rules { Certificate = _certificate } };
        await using RpcHost host = await FakePeers.StartAsync(new FakePeers.Healthy(), options);
        var rules = new Rules { VerifiesRpcServers = true };
        using var pool = new RpcPool(StoppedClock.Instance, rules, "dc1");
        Internal.InternalClient verifying = pool.Client(host.EndPoint.ToString());

        rules.VerifiesRpcServers = false;
        await Assert.ThrowsAsync<RpcException>(() => verifying.StatsAsync(new StatsRequest()).ResponseAsync.InTimeAsync());

        rules.VerifiesRpcServers = true;
        await verifying.StatsAsync(new StatsRequest()).ResponseAsync.InTimeAsync();
    }

    /// <summary>
    /// .NET gives a new connection to its first call before it adds it to the pool. If that thread pauses in between, the next call opens
    /// another connection. So the second call is made while that is still allowed.
    /// </summary>
    private static async Task OpenConnectionAsync(Internal.InternalClient peer)
    {
        await peer.StatsAsync(new StatsRequest()).ResponseAsync.InTimeAsync();
        await peer.StatsAsync(new StatsRequest()).ResponseAsync.InTimeAsync();
    }

    private static async Task OpenDirectCallAsync(Internal.InternalClient peer)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        using AsyncDuplexStreamingCall<RaftBatch, RaftAccepted> call = peer.RaftBatches(cancellationToken: token);
        Assert.True(await call.ResponseStream.MoveNext(token).InTimeAsync());
    }

    /// <summary>Whoever shows the one certificate is trusted.</summary>
    private sealed class Rules : IRpcTls
    {
        public X509Certificate2? Certificate { get; init; }

        public bool VerifiesRpcClients { get; set; }

        public bool VerifiesRpcServers { get; set; }

        public bool VerifiesServerHostname => false;

        public SslServerAuthenticationOptions RpcServer() => new()
        {
            ServerCertificate = Certificate,
            ClientCertificateRequired = VerifiesRpcClients,
            RemoteCertificateValidationCallback = (_, shown, _, _) =>
                !VerifiesRpcClients || shown?.GetCertHashString() == Certificate!.GetCertHashString(),
        };

        public SslClientAuthenticationOptions? VerifyingRpcClient(string datacenter) => VerifiesRpcServers ? RpcClient(datacenter) : null;

        public SslClientAuthenticationOptions RpcClient(string datacenter) => new()
        {
            TargetHost = $"server.{datacenter}.consul",
            ClientCertificates = Certificate is null ? null : [Certificate],
            RemoteCertificateValidationCallback = static (_, shown, _, _) => shown is not null,
        };
    }
}
