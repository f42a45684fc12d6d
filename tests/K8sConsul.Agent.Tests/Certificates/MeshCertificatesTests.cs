using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Grpc.Core;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Agent.Tls;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Tests.Certificates;

/// <summary>Leaves over HTTP, at a server with ACLs, <c>verify_incoming</c> and <c>auto_encrypt</c>.</summary>
public sealed class MeshCertificatesTests(RpcAdvisoryTests.TlsServer server) : IClassFixture<RpcAdvisoryTests.TlsServer>
{
    private const string GetLeaf = "GET agent/connect/ca/leaf/";

    private OurAgent Agent => server.Agent;

    [Fact]
    public async Task A_cached_leaf_is_authorized_on_every_read_and_while_a_read_blocks()
    {
        JsonNode token = await Agent.JsonAsync("PUT acl/token", """{"ServiceIdentities":[{"ServiceName":"web"}]}""");
        JsonNode leaf = await Agent.JsonAsync(GetLeaf + "web", token: token.Text("SecretID"));
        Assert.Equal(leaf.Text("CertPEM"), (await Agent.JsonAsync(GetLeaf + "web", token: token.Text("SecretID"))).Text("CertPEM"));
        Assert.NotEqual(leaf.Text("PrivateKeyPEM"), (await Agent.JsonAsync(GetLeaf + "web")).Text("PrivateKeyPEM"));
        Assert.Equal(403, await Agent.StatusAsync(await Agent.TokenAsync("service \"web\" { policy = \"read\" }"), GetLeaf + "web"));

        Task<int> blocked = Agent.StatusAsync(token.Text("SecretID"), $"{GetLeaf}web?index={leaf["ModifyIndex"]}");
        await Agent.JsonAsync("DELETE acl/token/" + token.Text("AccessorID"));
        Assert.Equal(403, await blocked);
        Assert.Equal(200, await Agent.StatusAsync(token.Text("SecretID"), "GET agent/connect/ca/roots"));
    }

    [Theory]
    [InlineData("a", 512, 200)]
    [InlineData("a", 513, 400)]
    [InlineData("%C3%A9", 300, 200)]
    [InlineData("%C3%A9", 400, 400)]
    public async Task A_name_that_is_too_long_is_a_mistake_of_the_caller(string character, int count, int status) =>
        Assert.Equal(status, await Agent.StatusAsync(AclHttp.Root, GetLeaf + string.Concat(Enumerable.Repeat(character, count))));

    [Fact]
    public async Task The_leaf_of_an_ingress_gateway_follows_its_hosts()
    {
        JsonNode before = await Agent.JsonAsync(GetLeaf + "edge");
        Task<JsonNode> blocked = Agent.JsonAsync($"{GetLeaf}edge?index={before["ModifyIndex"]}");
        await Agent.JsonAsync("PUT config", new { Kind = "service-defaults", Name = "shop", Protocol = "http" });
        await Agent.JsonAsync("PUT config", """
            {"Kind":"ingress-gateway","Name":"edge","TLS":{"Enabled":true},
             "Listeners":[{"Port":8443,"Protocol":"http","Services":[{"Name":"shop","Hosts":["shop.example"]}]}]}
            """);
        using var leaf = X509Certificate2.CreateFromPem((await blocked).Text("CertPEM"));
        Assert.True(leaf.MatchesHostname("shop.example") && leaf.MatchesHostname("shop.ingress.dc1.consul"));
    }

    [Fact]
    public async Task A_leaf_opens_no_RPC()
    {
        JsonNode leaf = await Agent.JsonAsync(GetLeaf + "db");
        AgentTls agent = server.TlsOf("client.dc1.consul");
        using var shown = X509Certificate2.CreateFromPem(leaf.Text("CertPEM"), leaf.Text("PrivateKeyPEM"));

        await CallAsync(agent);
        await Assert.ThrowsAsync<RpcException>(() => CallAsync(new OtherCertificate(agent, shown)));

        async Task CallAsync(IRpcTls tls)
        {
            using var pool = new RpcPool(StoppedClock.Instance, tls, "dc1");
            await pool.Client(server.Address).CallAsync(new ApiCall { Method = "GET", Path = "/v1/status/leader" });
        }
    }

    /// <summary>The chain has no error, as when <c>ca_file</c> contains the root of the mesh.</summary>
    [Fact]
    public async Task A_leaf_with_a_trusted_root_passes_for_no_agent_server_or_HTTPS_client()
    {
        using var leaf = X509Certificate2.CreateFromPem((await Agent.JsonAsync(GetLeaf + "db")).Text("CertPEM"));
        using var files = new TestAuthority();
        using X509Certificate2 ordinary = files.Issue("a");
        string settings = $"""
            ca_file = "{files.PathOf("ca.pem")}" cert_file = "{files.PathOf("a.pem")}" key_file = "{files.PathOf("a-key.pem")}"
            verify_incoming = true verify_outgoing = true
            """;
        ConfigOutcome outcome = new ConfigLoader(ConfigHost.System()).Load(new ConfigInputs { DevMode = true, HclFragments = [settings] });
        var tls = new AgentTls(outcome.Config!.Tls);
        RemoteCertificateValidationCallback[] checks =
        [
            tls.HttpsServer().RemoteCertificateValidationCallback!,
            tls.RpcServer().RemoteCertificateValidationCallback!,
            tls.RpcClient("dc1").RemoteCertificateValidationCallback!,
        ];

        Assert.All(checks, accepts => Assert.True(accepts(this, ordinary, chain: null, SslPolicyErrors.None)));
        Assert.All(checks, accepts => Assert.False(accepts(this, leaf, chain: null, SslPolicyErrors.None)));
    }

    private sealed class OtherCertificate(IRpcTls tls, X509Certificate2 certificate) : IRpcTls
    {
        public bool VerifiesRpcClients => tls.VerifiesRpcClients;

        public bool VerifiesRpcServers => tls.VerifiesRpcServers;

        public bool VerifiesServerHostname => tls.VerifiesServerHostname;

        public SslServerAuthenticationOptions RpcServer() => tls.RpcServer();

        public SslClientAuthenticationOptions? VerifyingRpcClient(string datacenter) => VerifiesRpcServers ? RpcClient(datacenter) : null;

        public SslClientAuthenticationOptions RpcClient(string datacenter)
        {
            SslClientAuthenticationOptions options = tls.RpcClient(datacenter);
            options.ClientCertificateContext = SslStreamCertificateContext.Create(certificate, additionalCertificates: null, offline: true);
            return options;
        }
    }
}
