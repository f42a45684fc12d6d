using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Google.Protobuf;
using K8sConsul.Agent.Tests.Audit;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Grpc.Net;
using K8sConsul.Mesh;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Joining;
using K8sConsul.Server.Joining.Wire;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Joining;

/// <summary>Join tokens at one whole server: their routes, and the exchange on its RPC port.</summary>
public sealed class JoinExchangeTests : IAsyncDisposable
{
    private const string Unknown = "the join token is unknown";
    private const string ServerRole = """{"Role": "server"}""";

    private readonly TemporaryDirectory _folder = new();
    private readonly IssuedCertificate _authority = CertificateAuthority.Create(30, [], DateTimeOffset.UtcNow.AddDays(-2));
    private OurAgent _server = null!;

    private State.StateSnapshot State => _server.Server.Store.Current;

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_client_gets_the_gossip_key_and_a_token_for_its_node_and_DNS_and_nothing_else()
    {
        await StartAsync("autopilot { min_quorum = 3 }");
        await CallAsync("PUT", "/v1/kv/secret", "x");
        JoinToken token = await CreateAsync();

        JoinReply reply = await new Joiner("App.1").JoinAsync(token);

        Assert.Equal([Joiner.GossipKey], reply.GossipKeys);
        Assert.Equal((_authority.Certificate, string.Empty), (reply.CaCertificates, reply.CaKey));
        Assert.StartsWith("127.0.0.1:", Assert.Single(reply.GossipAddresses), StringComparison.Ordinal);
        Assert.Equal(200, (await RegisterAsync("App.1", reply.AgentToken)).Status);
        Assert.Contains("n1", (await CallAsync("GET", "/v1/catalog/nodes", token: reply.AgentToken)).Text, StringComparison.Ordinal);
        Assert.Equal(403, (await RegisterAsync("other", reply.AgentToken)).Status);
        Assert.Equal(403, (await CallAsync("GET", "/v1/kv/secret", token: reply.AgentToken)).Status);
        Assert.Equal(403, (await CallAsync("GET", "/v1/agent/connect/ca/leaf/web", token: reply.AgentToken)).Status);
        Assert.Equal(403, (await CallAsync("PUT", JoinPaths.Token, token: reply.AgentToken)).Status);
        Assert.True(State.AclTokenBySecret(reply.AgentToken)!.Local);
    }

    [Fact]
    public async Task Expired_spent_and_deleted_tokens_are_refused_with_the_reason_and_write_nothing()
    {
        await StartAsync();
        JoinToken expired = await CreateAsync("""{"TTL": "1us"}""");
        JoinToken spent = await CreateAsync();
        JoinToken deleted = await CreateAsync();
        var first = new Joiner("a");
        JoinReply lost = await first.JoinAsync(spent);
        Assert.Equal((200, "true"), await CallAsync("DELETE", $"{JoinPaths.Token}/{deleted.Id}"));
        ulong index = State.JoinTokens().Index;

        await new Joiner("b").RefusedAsync(expired, "expired at");
        await new Joiner("b").RefusedAsync(spent, "used already");
        await new Joiner("a") { FormerAgentToken = lost.AgentToken }.RefusedAsync(spent, "used already");
        await new Joiner("b").RefusedAsync(deleted, Unknown);
        await new Joiner("b").RefusedAsync(expired with { Secret = deleted.Secret }, Unknown);
        Assert.Equal(lost, await first.JoinAsync(spent));

        Assert.Equal(index, State.JoinTokens().Index);
    }

    [Fact]
    public async Task Only_a_server_token_with_the_signature_of_the_CA_leads_to_its_key()
    {
        await StartAsync();
        JoinToken unsigned = await CreateAsync(ServerRole);
        JoinToken signed = Sign(unsigned);
        JoinToken client = await CreateAsync();
        var machine = new Joiner("s2");

        await machine.RefusedAsync(unsigned, "not signed with the key of the TLS CA");
        await machine.RefusedAsync(unsigned with { IsServer = false }, Unknown);
        await machine.RefusedAsync(await CreateAsync(ServerRole) with { Signature = signed.Signature }, "not signed");
        await machine.RefusedAsync(Sign(client with { IsServer = true }), Unknown);
        JoinReply reply = await machine.JoinAsync(signed);

        Assert.Equal(_authority.Key, reply.CaKey);
        await new Joiner("s2") { FormerAgentToken = reply.AgentToken }.RefusedAsync(signed, "used already");
    }

    [Fact]
    public async Task A_restore_revives_no_token_and_a_machine_that_is_newer_than_the_snapshot_joins_again()
    {
        await StartAsync();
        JoinToken server = Sign(await CreateAsync(ServerRole));
        JoinReply older = await new Joiner("older").JoinAsync(await CreateAsync());
        using var snapshot = new ByteArrayContent(await _server.Http.GetByteArrayAsync("/v1/snapshot"));
        JoinReply newer = await new Joiner("newer").JoinAsync(server);

        (await _server.Http.PutAsync("/v1/snapshot", snapshot)).EnsureSuccessStatusCode();

        Assert.Equal((200, "[]"), await CallAsync("GET", JoinPaths.Tokens));
        await new Joiner("thief").RefusedAsync(server, Unknown);
        Assert.Equal(200, (await RegisterAsync("older", older.AgentToken)).Status);
        Assert.Equal(403, (await RegisterAsync("newer", newer.AgentToken)).Status);

        // Gossip brings its node back, and its former token proves nothing.
        await RegisterAsync("newer", Joiner.Root);
        var again = new Joiner("newer") { FormerAgentToken = newer.AgentToken };
        await again.RefusedAsync(await CreateAsync(), "-replace newer");
        JoinReply renewed = await again.JoinAsync(await CreateAsync("""{"Replace": "newer"}"""));
        Assert.Equal(200, (await RegisterAsync("newer", renewed.AgentToken)).Status);
    }

    [Fact]
    public async Task Only_the_token_of_that_very_node_proves_a_name()
    {
        await StartAsync();
        JoinToken token = await CreateAsync("""{"Uses": 5}""");
        JoinReply a = await new Joiner("a").JoinAsync(token);
        await RegisterAsync("manual", Joiner.Root);
        const string Identity = """{"NodeIdentities": [{"NodeName": "manual", "Datacenter": "dc1"}]}""";
        (_, string manual) = await CallAsync("PUT", "/v1/acl/token", Identity);

        await new Joiner("N1").RefusedAsync(token, "is taken");
        await new Joiner("manual") { FormerAgentToken = a.AgentToken }.RefusedAsync(token, "is taken");
        await new Joiner("manual") { FormerAgentToken = (string)JsonNode.Parse(manual)!["SecretID"]! }.JoinAsync(token);
        Assert.Equal(a, await new Joiner("a") { FormerAgentToken = a.AgentToken }.JoinAsync(token));
    }

    [Fact]
    public async Task A_removed_machine_can_neither_write_nor_get_a_certificate()
    {
        await StartAsync();
        JoinToken token = await CreateAsync();
        var machine = new Joiner("app");
        string secret = (await machine.JoinAsync(token)).AgentToken;
        await _server.UntilAsync("the server signs", async () => (await AskForCertificateAsync(token, secret)).Refusal.Length == 0);
        await CallAsync("PUT", "/v1/acl/policy", """{"Name": "acl", "Rules": "acl = \"write\""}""");
        (_, string aclOnly) = await CallAsync("PUT", "/v1/acl/token", """{"Policies": [{"Name": "acl"}]}""");
        Assert.Equal(403, (await CallAsync("DELETE", JoinPaths.Node + "app", token: (string)JsonNode.Parse(aclOnly)!["SecretID"]!)).Status);

        Assert.Contains("\"WasEnrolled\":true", (await CallAsync("DELETE", JoinPaths.Node + "APP")).Text, StringComparison.Ordinal);

        Assert.Equal(403, (await RegisterAsync("app", secret)).Status);
        Assert.Equal("ACL not found", (await AskForCertificateAsync(token, secret)).Refusal);
        await machine.RefusedAsync(token, "used already");
        Assert.Equal((400, "The cluster has no node \"app\""), await CallAsync("DELETE", JoinPaths.Node + "app"));
        Assert.Equal((409, "n1 cannot be removed: it is the only voter"), await CallAsync("DELETE", JoinPaths.Node + "n1"));
    }

    [Fact]
    public async Task Fifty_clients_join_at_once_with_one_reusable_token()
    {
        await StartAsync();
        JoinToken token = await CreateAsync("""{"Reusable": true, "Prefix": "web-", "TTL": "2160h"}""");
        var client = new JoinClient(PatientTime.ForLongDeadlines, static _ => { });

        JoinReply[] replies = await Task.WhenAll(Enumerable.Range(0, 50).Select(number =>
            client.JoinAsync(token, new Joiner($"web-{number}").RequestOf(token), TestContext.Current.CancellationToken))).InTimeAsync();

        Assert.All(replies.Index(), reply => Assert.Equal(
            State.Enrolment($"web-{reply.Index}")!.AccessorId, State.AclTokenBySecret(reply.Item.AgentToken)!.AccessorId));
        Assert.Equal(50, State.JoinToken(token.Id)!.Uses);
    }

    [Fact]
    public async Task A_machine_asks_for_five_minutes_and_then_says_why_no_server_has_admitted_it()
    {
        await StartAsync();
        JoinToken token = await CreateAsync() with { Datacenter = "dc2" };
        var time = new ManualTime(DateTimeOffset.UtcNow);
        long started = time.GetTimestamp();
        List<string> reported = [];

        Task<JoinReply> joining = new JoinClient(time, reported.Add).JoinAsync(token, new Joiner("a").RequestOf(token), default);
        await time.AdvanceThroughTimersAsync(TimeSpan.FromSeconds(15), joining);

        JoinRefusal refusal = (await joining).Refusal;
        Assert.EndsWith("not server.dc2.consul", refusal.Reason, StringComparison.Ordinal);
        Assert.Equal((true, refusal.Reason), (refusal.IsTemporary, reported[0]));
        Assert.True(time.GetElapsedTime(started) >= JoinClient.Timeout);
    }

    [Theory]
    [InlineData("another CA", "server.dc1.consul", "")]
    [InlineData("the CA", "client.dc1.consul", "")]
    [InlineData("the CA", "server.dc2.consul", "")]
    [InlineData("the CA", "server.dc1.consul", "spiffe://11111111-1111-1111-1111-111111111111.consul/agent/client/dc/dc1/id/c1")]
    public async Task A_peer_that_is_no_server_of_the_datacenter_receives_nothing(string signer, string name, string identity)
    {
        await StartAsync();
        JoinToken token = await CreateAsync();
        IssuedCertificate issuer = signer == "the CA" ? _authority : CertificateAuthority.Create(30, [], DateTimeOffset.UtcNow.AddDays(-2));
        using CertificateAuthority authority = CertificateAuthority.TryOpen(issuer.Certificate, issuer.Key, out _)!;
        var wish = new CertificateWish(name, [name], [], [], Days: 3) { Identity = identity.Length > 0 ? new Uri(identity) : null };
        IssuedCertificate issued = authority.TryIssue(wish, DateTimeOffset.UtcNow.AddDays(-1), out _)!;
        using var certificate = X509Certificate2.CreateFromPem(issued.Certificate, issued.Key);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Task<int> received = GreetAsync(listener, certificate);

        await Assert.ThrowsAsync<TlsHandshakeException>(() => new Joiner("a").AskAsync(token, listener.LocalEndpoint.ToString()));

        Assert.Equal(0, await received.InTimeAsync());
    }

    [Fact]
    public async Task Without_a_join_token_the_server_reads_no_request_and_keeps_its_format()
    {
        await StartAsync();
        var token = new JoinToken
        {
            Id = Joiner.Root,
            Datacenter = "dc1",
            Domain = "consul",
            Addresses = [_server.Server.Raft.Configuration.Servers[0].Address],
            Authorities = [new PemText(_authority.Certificate).Sections[0].Decode()],

            // A server that read the request would call it malformed.
            Secret = [],
        };

        await new Joiner("a").RefusedAsync(token, Unknown);
        Assert.Equal((200, "false"), await CallAsync("DELETE", $"{JoinPaths.Token}/{token.Id}"));
        Assert.False(State.Knows(FormatVersion.Release25));

        using HttpResponseMessage first = await _server.Http.PutAsync(JoinPaths.Token, content: null);
        Assert.Contains("no longer go back to release 2.4", first.Headers.GetValues("X-Consul-Warning").Single(), StringComparison.Ordinal);
        await new Joiner("a").RefusedAsync(token, "malformed");
    }

    [Theory]
    [InlineData("max_format_version = 11", 500, "the leader has max_format_version = 11")]
    [InlineData("encrypt = \"\"", 400, "needs gossip encryption")]
    [InlineData("auto_encrypt { allow_tls = false }", 400, "needs auto_encrypt.allow_tls")]
    [InlineData("acl { default_policy = \"allow\" }", 400, "needs ACLs with default_policy")]
    public async Task A_cluster_that_could_not_admit_the_machine_creates_no_token(string settings, int status, string reason)
    {
        await StartAsync(settings);

        (int actual, string text) = await CallAsync("PUT", JoinPaths.Token);

        Assert.Contains(reason, text, StringComparison.Ordinal);
        Assert.Equal((status, false), (actual, State.Knows(FormatVersion.Release25)));
    }

    [Fact]
    public async Task A_body_that_is_invalid_in_any_field_creates_no_token()
    {
        await StartAsync();
        string[] bodies =
        [
            "null", "[]", "{", """{"Prefx": "a"}""", """{"Prefix": "a", "prefix": ""}""", """{"Role": ""}""", """{"Role": 1}""",
            """{"TTL": "1"}""", """{"TTL": "-1h"}""", """{"TTL": "2161h"}""", """{"TTL": "9999999999h"}""",
            """{"Role": "server", "TTL": "25h"}""",
            """{"Uses": 0}""", """{"Uses": 0, "Prefix": "a"}""", """{"Uses": -1}""", """{"Uses": 1e99}""", """{"Reusable": true}""",
            """{"Reusable": true, "Prefix": "a", "Uses": 2}""", """{"Replace": "a\u0000"}""", """{"Addresses": [null]}""",
            """{"Addresses": ["a"]}""", $$"""{"Description": "{{new string('x', 257)}}"}""", """{"Description": "\ud800"}""",
        ];

        foreach (string body in bodies)
        {
            Assert.Equal((body, 400), (body, (await CallAsync("PUT", JoinPaths.Token, body)).Status));
        }

        Assert.Equal(400, (await CallAsync("PUT", JoinPaths.Token + "?ttl=1m")).Status);
        Assert.False(State.Knows(FormatVersion.Release25));
    }

    [Fact]
    public async Task The_creation_and_each_use_are_audited_without_a_secret()
    {
        var trail = new AuditTrail(_folder.Path, "audit");
        await StartAsync(trail.Settings);
        JoinToken token = await CreateAsync("""{"Prefix": "web-"}""");

        JoinReply reply = await new Joiner("web-1").JoinAsync(token);

        string creation = (await trail.CompletionAsync(JoinPaths.Token)).ToJsonString();
        Assert.All([token.Id, "web-"], part => Assert.Contains(part, creation, StringComparison.Ordinal));
        string use = (await trail.CompletionAsync(JoinPaths.Enrol)).ToJsonString();
        Assert.All([token.Id, "web-1", State.Enrolment("web-1")!.AccessorId], part => Assert.Contains(part, use, StringComparison.Ordinal));
        string shown = trail.Text + (await CallAsync("GET", JoinPaths.Tokens)).Text;
        string[] secrets = [reply.AgentToken, Convert.ToBase64String(token.Secret), JoinToken.Prefix, JoinToken.Hash(token.Secret)];
        Assert.All(secrets, secret => Assert.DoesNotContain(secret, shown, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_status_has_a_notice_until_an_ending_reusable_token_has_a_successor()
    {
        await StartAsync();
        JoinToken ending = await CreateAsync("""{"Reusable": true, "Prefix": "web-", "TTL": "1us"}""");
        await _server.UntilAsync("the notice appears", HasNoticeAsync);

        await CreateAsync("""{"Reusable": true, "Prefix": "web-", "TTL": "720h"}""");

        await _server.UntilAsync("the notice ends", async () => !await HasNoticeAsync());

        async Task<bool> HasNoticeAsync() =>
            (await CallAsync("GET", "/v1/agent/findings")).Text.Contains(ending.Id, StringComparison.Ordinal);
    }

    /// <summary>Behaves as a server would, up to the request.</summary>
    /// <returns>How many bytes of the request have arrived.</returns>
    private static async Task<int> GreetAsync(TcpListener listener, X509Certificate2 certificate)
    {
        using TcpClient connection = await listener.AcceptTcpClientAsync();
        await using var stream = new SslStream(connection.GetStream());
        try
        {
            await stream.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions { ServerCertificate = certificate, ApplicationProtocols = [JoinProtocol.Protocol] });
            await SigningProtocol.WriteAsync(stream, new JoinGreeting(), CancellationToken.None);
            return await stream.ReadAsync(new byte[1]);
        }
        catch (Exception failure) when (failure is AuthenticationException or IOException)
        {
            return 0;
        }
    }

    private static async Task<SignReply> AskForCertificateAsync(JoinToken token, string secret)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        byte[] csr = new CertificateRequest("CN=app", key, HashAlgorithmName.SHA256).CreateSigningRequest();
        var request = new SignRequest { Node = "app", Datacenter = "dc1", Request = ByteString.CopyFrom(csr), Token = secret };
        SslClientAuthenticationOptions tls = new TrustedAuthorities(token.LoadAuthorities()).ClientOptions();
        tls.TargetHost = token.ServerName;
        return await SigningProtocol.AskAsync(token.Addresses[0], tls, request, CancellationToken.None).InTimeAsync();
    }

    private async Task StartAsync(string settings = "")
    {
        string certificate = Path.Combine(_folder.Path, "ca.pem");
        string key = Path.Combine(_folder.Path, "ca-key.pem");
        await File.WriteAllTextAsync(certificate, _authority.Certificate);
        await File.WriteAllTextAsync(key, _authority.Key);
        string tls = $$"""tls { ca_key_file = "{{key}}" defaults { ca_file = "{{certificate}}" } }""";
        _server = await OurAgent.StartAsync([Joiner.ServerSettings, tls, settings], Joiner.Root);
    }

    private JoinToken Sign(JoinToken token) => JoinSignature.TrySign(token, new PemText(_authority.Key))!;

    private async Task<JoinToken> CreateAsync(string body = "")
    {
        (int status, string text) = await CallAsync("PUT", JoinPaths.Token, body);
        Assert.True(status == 200, text);
        return Joiner.TokenOf(text);
    }

    private Task<(int Status, string Text)> RegisterAsync(string node, string token) =>
        CallAsync("PUT", "/v1/catalog/register", $$"""{"Node": "{{node}}", "Address": "127.0.0.1"}""", token);

    /// <summary>A development agent indents its JSON, so the text is returned without that.</summary>
    private async Task<(int Status, string Text)> CallAsync(string method, string path, string body = "", string token = Joiner.Root)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        request.Content = method == "PUT" ? new StringContent(body) : null;
        request.Headers.Add("X-Consul-Token", token);
        using HttpResponseMessage response = await _server.Http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        bool isJson = response.Content.Headers.ContentType?.MediaType == "application/json";
        return ((int)response.StatusCode, isJson ? JsonNode.Parse(text)!.ToJsonString() : text);
    }
}
