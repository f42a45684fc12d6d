using Grpc.Core;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Agent.Tls;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Tests.Acl;

/// <summary>Regression tests for Consul's published advisories about the RPC port and the CA. SECURITY.md lists them.</summary>
public sealed class RpcAdvisoryTests(RpcAdvisoryTests.TlsServer server) : IClassFixture<RpcAdvisoryTests.TlsServer>
{
    [Fact]
    public void CVE_2018_19653_verify_server_hostname_implies_TLS() => Assert.True(server.TlsOf("client.dc1.consul").VerifiesRpcServers);

    [Fact]
    public async Task CVE_2019_8336_tokens_are_replicated_with_their_secrets_or_not_at_all()
    {
        using var pool = new RpcPool(StoppedClock.Instance, server.TlsOf("server.dc2.consul"), "dc1");
        string reader = await server.Agent.TokenAsync("acl = \"read\"");
        foreach ((string token, int status) in new[] { (reader, 403), (AclHttp.Root, 200) })
        {
            var call = new ApiCall { Method = "GET", Path = "/v1/internal/acl/replica/tokens", Token = token };
            ApiReply reply = await pool.Client(server.Address).CallAsync(call);
            Assert.Equal((status, status == 200), (reply.Status, reply.Body.ToStringUtf8().Contains(reader, StringComparison.Ordinal)));
        }
    }

    [Fact]
    public async Task CVE_2020_28053_operators_cannot_read_the_key_of_the_CA()
    {
        string token = await server.Agent.TokenAsync("operator = \"write\"");
        await Eventually.TrueAsync("the CA exists", async () =>
            (await server.Agent.SendAsync(token, "GET connect/ca/roots")).Body.Contains("CERTIFICATE", StringComparison.Ordinal));
        Assert.Equal(403, await server.Agent.StatusAsync(token, "GET snapshot"));
        foreach (string line in new[] { "GET connect/ca/roots", "GET connect/ca/configuration" })
        {
            Assert.DoesNotContain("PRIVATE KEY", (await server.Agent.SendAsync(token, line)).Body, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("server.dc1.consul", StatusCode.OK)]
    [InlineData("client.dc1.consul", StatusCode.PermissionDenied)]
    [InlineData("server.dc2.consul", StatusCode.PermissionDenied)]
    [InlineData("server.dc1.consul.example", StatusCode.PermissionDenied)]
    public async Task CVE_2021_37219_only_servers_of_the_datacenter_call_server_methods(string certificate, StatusCode expected)
    {
        using var pool = new RpcPool(StoppedClock.Instance, server.TlsOf(certificate), "dc1");
        Internal.InternalClient client = pool.Client(server.Address);
        var peer = new Metadata { { InternalService.PeerIdKey, "n2" } };
        Task[] calls =
        [
            OpenAndCloseAsync(client.RaftBatches(peer)),
            OpenAndCloseAsync(client.Raft(peer, default)),
            client.PeersAsync(new()).ResponseAsync,
            client.StatsAsync(new()).ResponseAsync,
            client.ReportAsync(new()).ResponseAsync,
        ];
        foreach (Task call in calls)
        {
            Assert.Equal(expected, ((RpcException?)await Record.ExceptionAsync(call.InTimeAsync))?.StatusCode ?? StatusCode.OK);
        }

        Assert.Equal(200, (await client.CallAsync(new ApiCall { Method = "GET", Path = "/v1/status/leader" })).Status);
    }

    private static async Task OpenAndCloseAsync<TRequest, TResponse>(AsyncDuplexStreamingCall<TRequest, TResponse> stream)
    {
        using (stream)
        {
            await stream.RequestStream.CompleteAsync();
            await stream.ResponseStream.MoveNext(default);
        }
    }

    public sealed class TlsServer : IAsyncLifetime
    {
        private readonly TestAuthority _ca = new();
        private readonly int[] _ports = Ports.Take(4);

        internal OurAgent Agent { get; private set; } = null!;

        internal string Address => $"127.0.0.1:{_ports[2]}";

        public async ValueTask InitializeAsync() => Agent = await OurAgent.StartAsync(
            $$"""
            {{Settings("server.dc1.consul")}} verify_incoming = true auto_encrypt { allow_tls = true }
            acl { enabled = true default_policy = "deny" tokens { initial_management = "{{AclHttp.Root}}" } }
            """,
            AclHttp.Root,
            _ports);

        public async ValueTask DisposeAsync()
        {
            await Agent.DisposeAsync();
            _ca.Dispose();
        }

        internal AgentTls TlsOf(string name) => new(
            new ConfigLoader(ConfigHost.System()).Load(new ConfigInputs { DevMode = true, HclFragments = [Settings(name)] }).Config!.Tls);

        private string Settings(string name)
        {
            _ca.Issue(name).Dispose();
            return $"""
                ca_file = "{_ca.PathOf("ca.pem")}" cert_file = "{_ca.PathOf(name + ".pem")}" key_file = "{_ca.PathOf(name + "-key.pem")}"
                verify_server_hostname = true
                """;
        }
    }
}
