using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Agent.Lifecycle.Parts;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Agent.Tls;
using K8sConsul.Grpc.Net;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Tests.Tls;

/// <summary>Client agents that have no certificate, at the RPC port of a server that wants one.</summary>
public sealed class AutoEncryptTests : IDisposable
{
    private const string Secret = "8a0c3b7e-54f1-4a1d-9b7c-0f6a4f8d2e11";

    private readonly TestAuthority _authority = new();
    private readonly SigningFixture _fixture = new();

    public AutoEncryptTests() => _authority.Issue("server.dc1.consul").Dispose();

    public void Dispose()
    {
        _fixture.Dispose();
        _authority.Dispose();
    }

    [Fact]
    public async Task A_client_gets_its_certificate_uses_it_and_renews_it_by_the_wall_clock()
    {
        await using OurAgent server = await StartServerAsync("auto_encrypt { allow_tls = true }");
        await UntilItSignsAsync(server);
        var time = new ManualTime(DateTimeOffset.UtcNow);
        AgentContext client = Client("dns_san = [\"web.example\"] ip_san = [\"10.1.2.3\"]", time);
        Assert.True(client.Tls.AwaitsCertificate);
        using var pool = new RpcPool(StoppedClock.Instance, client.Tls, "dc1");
        await Assert.ThrowsAsync<RpcException>(() => _fixture.CallAsync(pool));

        var isFirst = new TaskCompletionSource();
        LoopPart part = await _fixture.StartRenewalAsync(client, isFirst.SetResult);
        await isFirst.Task.WaitAsync(Eventually.Timeout);
        Assert.False(client.Tls.AwaitsCertificate);
        await _fixture.CallAsync(pool);
        X509Certificate2 first = CertificateOf(client);
        Assert.True(first.MatchesHostname("web.example") && first.MatchesHostname("10.1.2.3") && first.MatchesHostname("localhost"));
        Assert.Equal(first, client.Tls.HttpsServer().ServerCertificateContext!.TargetCertificate);


        // It is good for a client's calls, and not for a place among the servers.
        using AsyncDuplexStreamingCall<RaftBatch, RaftAccepted> raft = pool.Client(_fixture.Address).RaftBatches(new Metadata { { InternalService.PeerIdKey, "n2" } });
        RpcException refused = await Assert.ThrowsAsync<RpcException>(() => raft.ResponseStream.MoveNext(CancellationToken.None));
        Assert.Equal(StatusCode.PermissionDenied, refused.StatusCode);
        Assert.Contains("issued to a client agent", refused.Status.Detail, StringComparison.Ordinal);

        // Whoever uses the HTTPS port of the client verifies it with this.
        JsonNode roots = JsonNode.Parse(await server.Http.GetStringAsync("/v1/connect/ca/roots"))!;
        using X509Certificate2 root = X509Certificate2.CreateFromPem((string)roots["Roots"]![0]!["RootCert"]!);
        Assert.Equal((first.Issuer, 1), (root.Subject, roots["Roots"]!.AsArray().Count));
        Assert.DoesNotContain("PRIVATE", roots.ToJsonString(), StringComparison.Ordinal);

        await server.UntilAsync("the client waits for its time", () => Task.FromResult(time.NextDue == DueTime.CheckInterval));
        time.Advance(TimeSpan.FromMinutes(2150));
        Assert.Equal(DueTime.CheckInterval, time.NextDue);
        Assert.Equal(first.Thumbprint, CertificateOf(client).Thumbprint);
        time.Suspend(TimeSpan.FromHours(12.2));
        time.Advance(time.NextDue!.Value);
        await server.UntilAsync("the client has its next certificate", () => Task.FromResult(CertificateOf(client).Thumbprint != first.Thumbprint));
        await _fixture.CallAsync(pool);
        using var after = new RpcPool(StoppedClock.Instance, client.Tls, "dc1");
        await _fixture.CallAsync(after);
        await part.StopAsync();
    }

    [Fact]
    public async Task A_client_that_has_lost_its_servers_replaces_its_certificate_with_that_of_each_new_candidate()
    {
        await using OurAgent server = await StartServerAsync("auto_encrypt { allow_tls = true }");
        await UntilItSignsAsync(server);
        AgentContext client = Client(string.Empty, new ManualTime(DateTimeOffset.UtcNow));
        using var former = new TestAuthority("Former CA");
        former.Issue("client").Dispose();
        using var foreign = X509Certificate2.CreateFromPemFile(former.PathOf("client.pem"), former.PathOf("client-key.pem"));
        client.Tls.Use(foreign);
        var found = new ChangeSignal();
        var renewal = new CertificateRenewal(client, static () => [], static () => { })
        {
            Candidates = () => [_fixture.Address],
            NextChanges = () => [found.Next],
        };
        LoopPart part = client.Loop("certificate", renewal.RunAsync);

        await part.StartAsync(CancellationToken.None);
        await Eventually.TrueAsync(() => CertificateOf(client).Thumbprint != foreign.Thumbprint, "the candidate has signed");
        string first = CertificateOf(client).Thumbprint;
        found.Set();
        await Eventually.TrueAsync(() => CertificateOf(client).Thumbprint != first, "the next candidate has signed");

        using var pool = new RpcPool(StoppedClock.Instance, client.Tls, "dc1");
        await _fixture.CallAsync(pool);
        await part.StopAsync();
    }

    [Fact]
    public async Task Without_a_certificate_there_is_nothing_else_to_be_had()
    {
        await using OurAgent server = await StartServerAsync("auto_encrypt { allow_tls = true }");
        var tls = new AgentTls(Config("auto_encrypt { tls = true }").Tls);
        using var pool = new RpcPool(StoppedClock.Instance, tls, "dc1");
        await Assert.ThrowsAsync<RpcException>(() => _fixture.CallAsync(pool));

        // A message that says it is larger than any may be ends the connection.
        using var socket = new TcpClient("127.0.0.1", _fixture.RpcPort);
        SslClientAuthenticationOptions options = tls.RpcClient("dc1");
        options.ApplicationProtocols = [SigningProtocol.Protocol];
        await using SslStream stream = await TlsDialer.AuthenticateAsync(socket.GetStream(), options, CancellationToken.None);
        await stream.WriteAsync(new byte[] { 0, 1, 0, 0 });
        Assert.Equal(0, await stream.ReadAsync(new byte[1]).AsTask().WaitAsync(Eventually.Timeout));
    }

    [Fact]
    public void With_use_auto_cert_the_gRPC_port_shows_the_issued_certificate()
    {
        var tls = new AgentTls(Config("auto_encrypt { tls = true } ports { grpc_tls = 8503 } tls { grpc { use_auto_cert = true } }").Tls);
        _authority.Issue("client").Dispose();
        using var issued = X509Certificate2.CreateFromPemFile(_authority.PathOf("client.pem"), _authority.PathOf("client-key.pem"));

        Assert.Null(tls.ReloadGrpc());
        tls.Use(issued);

        Assert.Equal(issued, tls.GrpcServer().ServerCertificateContext!.TargetCertificate);
    }

    [Fact]
    public async Task A_server_that_may_not_sign_refuses_the_connection()
    {
        await using OurAgent server = await StartServerAsync(string.Empty);
        TlsHandshakeException refused = await Assert.ThrowsAsync<TlsHandshakeException>(() => AskAsync(string.Empty));
        Assert.Equal("the server does not sign certificates: set auto_encrypt.allow_tls there", refused.Message);
    }

    [Fact]
    public async Task A_client_with_the_wrong_CA_knows_that_no_server_has_seen_its_token()
    {
        await using OurAgent server = await StartServerAsync("auto_encrypt { allow_tls = true }");
        using var other = new TestAuthority("Another CA");
        string settings = $"auto_encrypt {{ tls = true }} verify_outgoing = true ca_file = \"{other.PathOf("ca.pem")}\"";
        AgentContext client = _fixture.Client(Prepare(settings), TimeProvider.System);
        LoopPart part = await _fixture.StartRenewalAsync(client);
        await Eventually.TrueAsync(() => client.Tls.SignerError.Length > 0, "the request has failed");
        await part.StopAsync();
        Assert.Equal("x509: certificate signed by unknown authority", client.Tls.SignerError);
    }

    [Fact]
    public async Task A_reload_with_the_right_CA_gives_no_warning_and_repeats_the_request_at_once()
    {
        await using OurAgent server = await StartServerAsync("auto_encrypt { allow_tls = true }");
        await UntilItSignsAsync(server);
        using var other = new TestAuthority("Another CA");
        var time = new ManualTime(DateTimeOffset.UtcNow);
        AgentContext client = _fixture.Client(Trusting(other), time);
        var isFirst = new TaskCompletionSource();
        LoopPart part = await _fixture.StartRenewalAsync(client, isFirst.SetResult);
        await Eventually.TrueAsync(() => client.Tls.SignerError.Length > 0, "the request has failed");

        Assert.Empty(client.Tls.Reload(Trusting(_authority).Tls, time.GetUtcNow()));
        client.Reloads.Set();

        await isFirst.Task.WaitAsync(Eventually.Timeout);
        await part.StopAsync();

        PreparedSettings Trusting(TestAuthority authority) =>
            Prepare($"auto_encrypt {{ tls = true }} verify_outgoing = true ca_file = \"{authority.PathOf("ca.pem")}\"");
    }

    [Fact]
    public async Task The_token_must_grant_writing_the_node()
    {
        await using OurAgent server = await StartServerAsync(
            $"auto_encrypt {{ allow_tls = true }} acl {{ enabled = true default_policy = \"deny\" tokens {{ master = \"{Secret}\" }} }}", Secret);
        await UntilItSignsAsync(server);
        Assert.StartsWith("Permission denied: anonymous token lacks permission 'node:write' on \"n2\"", (await AskAsync(string.Empty)).Refusal, StringComparison.Ordinal);
        Assert.Equal("ACL not found", (await AskAsync("5a3d6c0e-0001-4a1d-9b7c-0f6a4f8d2e11")).Refusal);
    }

    private static X509Certificate2 CertificateOf(AgentContext client) => client.Tls.RpcClient("dc1").ClientCertificateContext!.TargetCertificate;

    private Task<OurAgent> StartServerAsync(string settings, string token = "") => _fixture.StartServerAsync(
        $"{settings} verify_incoming_rpc = true {Authority} cert_file = \"{_authority.PathOf("server.dc1.consul.pem")}\" key_file = \"{_authority.PathOf("server.dc1.consul-key.pem")}\"",
        token);

    private string Authority => $"ca_file = \"{_authority.PathOf("ca.pem")}\" verify_server_hostname = true";

    /// <summary>A leader makes the authority soon after it was elected.</summary>
    private Task UntilItSignsAsync(OurAgent server) => server.UntilAsync("the server signs", async () => (await AskAsync(Secret)).Refusal.Length == 0);

    private async Task<SignReply> AskAsync(string token)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new SignRequest
        {
            Node = "n2",
            Datacenter = "dc1",
            Request = ByteString.CopyFrom(new CertificateRequest("CN=n2", key, HashAlgorithmName.SHA256).CreateSigningRequest()),
            Token = token,
        };
        var tls = new AgentTls(Config("auto_encrypt { tls = true }").Tls);
        return await SigningProtocol.AskAsync(_fixture.Address, tls.RpcClient("dc1"), request, CancellationToken.None).WaitAsync(Eventually.Timeout);
    }

    private AgentContext Client(string autoEncrypt, TimeProvider time) =>
        _fixture.Client(Prepare($"auto_encrypt {{ tls = true {autoEncrypt} }}"), time);

    private RuntimeConfig Config(string settings) => Load(settings).Config!;

    private PreparedSettings Prepare(string settings) => Preparation.ForStart(Load(settings), static _ => null);

    private ConfigOutcome Load(string settings)
    {
        ConfigOutcome outcome = new ConfigLoader(ConfigHost.System()).Load(
            new ConfigInputs { HclFragments = [$"data_dir = \"{_authority.PathOf("data")}\" bind_addr = \"127.0.0.1\" node_name = \"n2\" ports {{ https = 8501 }} {Authority}", settings] });
        Assert.True(outcome.Config is not null, outcome.Error);
        Assert.Empty(outcome.Warnings);
        return outcome;
    }
}
