using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Grpc.Core;
using Grpc.Net.Client;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Tests.Proxies;

public sealed class GrpcPortTests
{
    /// <summary>The default token may do everything, so a request without a token shows whether the port uses it.</summary>
    private const string Acls = $$"""
        acl { enabled = true, default_policy = "deny", tokens { initial_management = "{{AclHttp.Root}}", default = "{{AclHttp.Root}}" } }
        """;

    private readonly int _port = Ports.Take();

    [Fact]
    public async Task It_serves_what_a_proxy_needs_and_refuses_the_rest_even_to_a_management_token()
    {
        await using OurAgent agent = await StartWithSidecarAsync();
        await agent.JsonAsync("POST query", new { Name = "near", Service = new { Service = "web" } });
        string[] served =
        [
            "GET agent/connect/proxy-config/web-sidecar-proxy", "GET agent/connect/proxy-health?target=service%3Dweb",
            "GET agent/connect/ca/roots", "GET agent/connect/ca/leaf/web", "GET status/leader", "GET query/near/execute?connect=true",
        ];
        string[] refused =
        [
            "PUT kv/a", "GET kv/a", "DELETE kv/a", "GET agent/self", "GET agent/services", "GET agent/service/web", "GET acl/tokens",
            "PUT agent/service/register", "POST agent/connect/authorize", "GET connect/ca/configuration", "GET status/peers",
            "GET query/near?connect=true", "GET query/near/explain?connect=true", "GET query/near/execute",
            "GET query/..%2Fkv/execute?connect=true",
        ];

        foreach (string request in served)
        {
            Assert.Equal((request, 200), (request, (await SendAsync(request, AclHttp.Root)).Status));
        }

        foreach (string request in refused)
        {
            Assert.Equal((request, 403), (request, (await SendAsync(request, AclHttp.Root)).Status));
        }

        Assert.Equal(405, (await SendAsync("DELETE query/near/execute?connect=true", AclHttp.Root)).Status);
        Assert.Equal((_port, -1), await ReportedPortsAsync(agent));
    }

    [Fact]
    public async Task A_leaf_needs_a_token_of_the_request_and_a_proxy_of_this_agent()
    {
        await using OurAgent agent = await StartWithSidecarAsync();
        await agent.JsonAsync("PUT agent/service/register", new { Name = "plain" });
        await agent.JsonAsync("PUT config", new { Kind = "terminating-gateway", Name = "out", Services = new[] { new { Name = "db" } } });

        Assert.Equal(200, await agent.StatusAsync(token: string.Empty, "GET agent/connect/ca/leaf/web"));
        Assert.StartsWith("Permission denied", (await SendAsync("GET agent/connect/ca/leaf/web", token: string.Empty)).Body);
        Assert.Equal("200 403 403 403", await LeavesAsync(AclHttp.Root, "web", "plain", "db", "other"));

        await agent.JsonAsync("PUT agent/service/register", new { Name = "out", Kind = "terminating-gateway", Port = 1 });
        Assert.Equal("200 200 403", await LeavesAsync(AclHttp.Root, "out", "db", "other"));
        Assert.Equal("403", await LeavesAsync(await agent.TokenAsync("""service "db" { policy = "write" }"""), "db"));

        await agent.JsonAsync("PUT agent/service/deregister/web");
        Assert.Equal("403", await LeavesAsync(AclHttp.Root, "web"));
    }

    [Theory]
    [InlineData("http", "grpc")]
    [InlineData("https", "grpc_tls")]
    public async Task A_real_gRPC_client_is_told_that_there_is_no_xDS(string scheme, string key)
    {
        using var ca = new TestAuthority();
        using var certificate = ca.Issue("agent");
        await using OurAgent agent = await OurAgent.StartAsync($"ports {{ {key} = {_port} }} {TlsOf(ca)}");
        using SocketsHttpHandler handler = Accepting(certificate.Thumbprint);
        using var channel = GrpcChannel.ForAddress($"{scheme}://127.0.0.1:{_port}", new GrpcChannelOptions { HttpHandler = handler });
        var bytes = new Marshaller<byte[]>(static message => message, static message => message);
        var method = new Method<byte[], byte[]>(MethodType.Unary, "envoy.Discovery", "Fetch", bytes, bytes);

        RpcException refusal = await Assert.ThrowsAsync<RpcException>(async () =>
            await channel.CreateCallInvoker().AsyncUnaryCall(method, host: null, default, [1]));

        Assert.Equal(StatusCode.Unimplemented, refusal.StatusCode);
        Assert.Contains("no xDS", refusal.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reload_takes_a_new_certificate_and_is_not_stopped_by_a_broken_one()
    {
        using var ca = new TestAuthority();
        ca.Issue("agent").Dispose();
        await using OurAgent agent = await OurAgent.StartAsync($"ports {{ grpc_tls = {_port} }} {TlsOf(ca)}");
        Assert.Equal((-1, _port), await ReportedPortsAsync(agent));

        using X509Certificate2 renewed = ca.Issue("agent");
        await agent.ReloadAsync();
        await File.WriteAllTextAsync(ca.PathOf("agent-key.pem"), "broken");
        await agent.ReloadAsync();

        using var http = new HttpClient(Accepting(renewed.Thumbprint)) { DefaultRequestVersion = HttpVersion.Version20 };
        Assert.Contains("127.0.0.1", await http.GetStringAsync($"https://127.0.0.1:{_port}/v1/status/leader"), StringComparison.Ordinal);
        Assert.Equal("grpc_tls", Assert.Single(await FindingsAsync(agent)).Subject);

        ca.Issue("agent").Dispose();
        await agent.ReloadAsync();
        Assert.Empty(await FindingsAsync(agent));

        await agent.ReloadAsync(TlsOf(ca, "tls_cipher_suites = \"none\""));
        Assert.Contains("unsupported cipher", Assert.Single(await FindingsAsync(agent)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task With_verify_incoming_it_needs_a_client_certificate()
    {
        using var ca = new TestAuthority();
        using X509Certificate2 certificate = ca.Issue("agent");
        using var own = X509Certificate2.CreateFromPemFile(ca.PathOf("agent.pem"), ca.PathOf("agent-key.pem"));
        string tls = TlsOf(ca, $"verify_incoming = true, ca_file = \"{ca.PathOf("ca.pem")}\"");
        await using OurAgent agent = await OurAgent.StartAsync($"ports {{ grpc_tls = {_port} }} {tls}");
        SocketsHttpHandler handler = Accepting(certificate.Thumbprint);
        handler.SslOptions.ClientCertificates = [own];
        using var known = new HttpClient(handler);
        using var stranger = new HttpClient(Accepting(certificate.Thumbprint));
        string url = $"https://127.0.0.1:{_port}/v1/status/leader";

        Assert.NotEmpty(await known.GetStringAsync(url));
        await Assert.ThrowsAsync<HttpRequestException>(() => stranger.GetStringAsync(url));
    }

    [Fact]
    public async Task It_has_no_configured_headers_and_works_without_the_limits_of_HTTP()
    {
        await using OurAgent agent = await OurAgent.StartAsync($$"""
            ports { grpc = {{_port}} }
            http_config { response_headers { Access-Control-Allow-Origin = "*" } }
            limits { https_handshake_timeout = "0s", http_max_conns_per_client = 0 }
            """);

        using HttpResponseMessage response = await agent.Http.GetAsync($"http://127.0.0.1:{_port}/v1/status/leader");

        Assert.Equal((HttpStatusCode.OK, false), (response.StatusCode, response.Headers.Contains("Access-Control-Allow-Origin")));
    }

    [Fact]
    public async Task A_Unix_socket_is_reported_with_the_configured_port()
    {
        using var folder = new TestAuthority();
        await using OurAgent agent = await OurAgent.StartAsync(
            $$"""ports { grpc = {{_port}} } addresses { grpc = "unix://{{folder.PathOf("grpc.sock")}}" }""");

        Assert.Equal((_port, -1), await ReportedPortsAsync(agent));
    }

    [Theory]
    [InlineData("ports { grpc = TAKEN }")]
    [InlineData("""ports { grpc = FREE } addresses { grpc = "unix://relative.sock" }""")]
    [InlineData("""ports { grpc = FREE } addresses { grpc = "unix:///no/such/folder/grpc.sock" }""")]
    [InlineData("ports { grpc_tls = FREE }")]
    [InlineData("""ports { grpc_tls = FREE } tls { grpc { cert_file = "/no/such.pem", key_file = "/no/such-key.pem" } }""")]
    [InlineData("ports { grpc_tls = FREE } tls { grpc { use_auto_cert = true } }")]
    [InlineData("ports { grpc_tls = 70000 }")]
    [InlineData("""ports { grpc_tls = FREE } addresses { grpc_tls = "nowhere" }""")]
    public async Task A_port_that_cannot_be_used_is_a_finding_and_is_hidden_from_Nomad(string settings)
    {
        using var other = new TcpListener(IPAddress.Loopback, _port);
        other.Start();

        await using OurAgent agent = await OurAgent.StartAsync(settings
            .Replace("TAKEN", $"{_port}", StringComparison.Ordinal)
            .Replace("FREE", $"{Ports.Take()}", StringComparison.Ordinal));

        Assert.Equal((-1, -1), await ReportedPortsAsync(agent));
        Assert.NotEmpty(Assert.Single(await FindingsAsync(agent)).Error);
    }

    [Theory]
    [InlineData("""addresses { grpc_tls = "nowhere" }""")]
    [InlineData("""ports { grpc = 8502 } addresses { grpc = "unix:///no/such/folder/grpc.sock" }""")]
    public async Task A_port_that_is_off_or_only_the_default_of_dev_is_no_finding(string settings)
    {
        await using OurAgent agent = await OurAgent.StartAsync(settings);

        Assert.Equal((-1, -1), await ReportedPortsAsync(agent));
        Assert.Empty(await FindingsAsync(agent));
    }

    private static async Task<IEnumerable<FindingCase>> FindingsAsync(OurAgent agent) =>
        (await agent.Http.GetFromJsonAsync("/v1/agent/findings", OutcomeJson.Default.Assessment))!.Findings
            .Where(static finding => finding.Name == JobKinds.GrpcPort.Name)
            .SelectMany(static finding => finding.Cases);

    private static string TlsOf(TestAuthority ca, string more = "") =>
        $$"""tls { grpc { cert_file = "{{ca.PathOf("agent.pem")}}", key_file = "{{ca.PathOf("agent-key.pem")}}" {{more}} } }""";

    private static SocketsHttpHandler Accepting(string thumbprint) => new()
    {
        SslOptions = { RemoteCertificateValidationCallback = (_, shown, _, _) => shown?.GetCertHashString() == thumbprint },
    };

    private static async Task<(int Plain, int Tls)> ReportedPortsAsync(OurAgent agent)
    {
        JsonNode config = JsonNode.Parse(await agent.Http.GetStringAsync("/v1/agent/self"))!["DebugConfig"]!;
        return ((int)config["GRPCPort"]!, (int)config["GRPCTLSPort"]!);
    }

    private async Task<OurAgent> StartWithSidecarAsync()
    {
        OurAgent agent = await OurAgent.StartAsync($"{Acls}\nports {{ grpc = {_port} }}", AclHttp.Root);
        await agent.JsonAsync("PUT agent/service/register", new { Name = "web", Connect = new { SidecarService = new { Port = 1 } } });
        await agent.UntilAsync("the CA signs", async () => await agent.StatusAsync(AclHttp.Root, "GET agent/connect/ca/leaf/web") == 200);
        return agent;
    }

    private async Task<string> LeavesAsync(string token, params string[] services) =>
        string.Join(' ', await Task.WhenAll(
            services.Select(async name => (await SendAsync($"GET agent/connect/ca/leaf/{name}", token)).Status)));

    private async Task<(int Status, string Body)> SendAsync(string line, string token)
    {
        string[] parts = line.Split(' ');
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), $"http://127.0.0.1:{_port}/v1/{parts[1]}");
        request.Headers.Add("X-Consul-Token", token);
        using HttpResponseMessage response = await http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
