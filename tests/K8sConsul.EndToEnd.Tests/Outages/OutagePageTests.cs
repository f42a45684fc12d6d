using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.EndToEnd.Tests.Outages;

/// <summary>
/// Goal: in each outage, <c>consul status</c> names the cause, and the manual leads to recovery. Method: stage the outage with real
/// processes, and run the commands of its section in docs/operate/recovery.md or docs/operate/troubleshooting.md.
/// </summary>
[FullTier(Part.Faults)]
public sealed class OutagePageTests : IAsyncDisposable
{
    private const string Recovery = "recovery.md";
    private const string Troubleshooting = "troubleshooting.md";
    private const int Degraded = 1;
    private const int Down = 2;

    private readonly OutageSite _site = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_lost_quorum()
    {
        AgentProcess[] servers = [_site.Start("server-1", 3), _site.Start("server-2", 3), _site.Start("server-3", 3)];
        AgentProcess survivor = servers[0];
        const string Recover = "consul operator raft recover -config-dir=/etc/k8s-consul -yes server-1";
        await _site.UntilWellAsync(survivor);
        await survivor.PutKeyAsync("before", "kept");
        await _site.UntilAsync(survivor, Recover, exitCode: 1, "The server is running on this data directory.…");

        await survivor.SignalAsync("TERM");
        await _site.UntilAsync(
            survivor, Recover.Replace("-yes", "", StringComparison.Ordinal), exitCode: 1, "server-… reports the leader …");
        Assert.False(File.Exists(Path.Combine(survivor.DataDirectory, "raft", "peers.json")));
        await survivor.StartWithLeaderAsync();
        await _site.UntilAsync(survivor, "consul status", exitCode: 0, "quorum ok … 3 of 3 voters up, tolerates 1 failure");

        await Task.WhenAll(servers[1].KillAsync(), servers[2].KillAsync());
        await _site.UntilAsync(
            survivor,
            "consul operator raft list-peers -stale",
            exitCode: 0,
            "server-1 … candidate true 3 … unknown\nserver-2 … unreachable true 3 unknown unknown");
        await _site.RunSectionAsync(survivor, Recovery, "A lost quorum", Down);
        await _site.UntilAsync(survivor, "consul status", Degraded, "Problem: The datacenter has 1 voter, but bootstrap_expect is 3.");
        Assert.Equal("kept", await survivor.Http.GetStringAsync("/v1/kv/before?raw", Stop));
    }

    /// <summary>The manual has no section for it, so the test follows the next step that the command prints.</summary>
    [Fact]
    public async Task No_running_server()
    {
        AgentProcess server = _site.Start("server-1", 1);
        AgentProcess client = _site.Start("app-1", 0);
        _site.Start("app-2", 0);
        await _site.UntilAsync(client, "consul status", exitCode: 0, "agents ok 3 alive, 0 failed");

        await server.KillAsync();
        await _site.UntilAsync(
            client, "consul status", Down, "Problem: The agent reaches no server.\nNext: Start the servers if they are down.…");

        server.Start();
        await _site.UntilAsync(client, "consul status", exitCode: null, "quorum ok server-1 leads, 1 of 1 voter up…");
    }

    [Fact]
    public async Task A_full_disk()
    {
        // The small file system exists only in the server's mount namespace, and ends with it.
        string data = Directory.CreateDirectory(_site.DataOf("server-1")).FullName;
        string[] launcher = ["unshare", "--mount", "sh", "-c", """mount -t tmpfs -o size=200m none "$0" && exec "$@" """, data];
        if (!Environment.IsPrivilegedProcess)
        {
            Testbed.Absent("mounting a file system needs root");
        }

        AgentProcess server = _site.Start("server-1", 1, launcher);
        await _site.UntilWellAsync(server);
        string backup = string.Create(CultureInfo.InvariantCulture, $"/proc/{server.ProcessId}/root{data}/old.snap");
        _site.Paths["/var/backups/consul/old.snap"] = backup;
        await _site.RunAsync(server, $"head -c 200M /dev/zero >{backup}");
        Assert.Contains("no space left on device", await FillAsync(server), StringComparison.Ordinal);

        await _site.FollowAsync(server, Recovery, "A full disk", Down);
    }

    [Fact]
    public async Task A_wrong_gossip_key()
    {
        string key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        _site.Configure("server-1", "gossip.hcl", $"encrypt = \"{key}\"");
        _site.Configure("app-1", "gossip.hcl", $"encrypt = \"{Convert.ToBase64String(RandomNumberGenerator.GetBytes(32))}\"");
        _site.Variables.Add(("KEY", key));
        _site.Start("server-1", 1);

        await _site.FollowAsync(_site.Start("app-1", 0), Troubleshooting, "A wrong gossip key", Down);
    }

    [Fact]
    public async Task An_expired_certificate()
    {
        string tls = Directory.CreateDirectory(Path.Combine(_site.ConfigOf("server-1"), "tls")).FullName;
        WriteCaAndExpiredCertificate(tls);
        string verify = $$"""
            tls { defaults { ca_file = "{{_site.Home}}/consul-agent-ca.pem" verify_outgoing = true } }
            """;
        _site.Configure("app-1", "tls.hcl", verify);
        _site.Configure("server-1", "tls.hcl", verify);
        _site.Configure(
            "server-1", "own.hcl", $$"""tls { defaults { cert_file = "{{tls}}/server.pem" key_file = "{{tls}}/server-key.pem" } }""");
        AgentProcess server = _site.Start("server-1", 1);
        AgentProcess client = _site.Start("app-1", 0);
        await _site.UntilAsync(client, "consul status", Down, "Problem: The agent reaches no server.\n…certificate has expired…");

        await _site.FollowAsync(server, Troubleshooting, "An expired certificate", Degraded);
        await _site.UntilWellAsync(client);
    }

    [Fact]
    public async Task A_missing_agent_token()
    {
        string token = Guid.NewGuid().ToString();
        const string Acls = """acl { enabled = true default_policy = "deny" }""";
        _site.Configure("app-1", "acl.hcl", Acls);
        _site.Configure("server-1", "acl.hcl", Acls);
        _site.Configure("server-1", "tokens.hcl", $$"""acl { tokens { initial_management = "{{token}}" agent = "{{token}}" } }""");
        _site.Start("server-1", 1);
        AgentProcess client = _site.Start("app-1", 0);
        await _site.UntilAsync(client, "consul status", Degraded, "UNKNOWN: …\ntokens unknown the token lacks acl:read");
        _site.Variables.Add(("CONSUL_HTTP_TOKEN", token));

        await _site.FollowAsync(client, Troubleshooting, "A missing agent token", Degraded);
    }

    [Fact]
    public async Task A_server_at_its_memory_limit()
    {
        AgentProcess server = _site.Start("server-1", 1, "env", "DOTNET_GCHeapHardLimit=6000000");
        await _site.UntilWellAsync(server);
        Assert.Contains("Not enough memory: the data has reached", await FillAsync(server), StringComparison.Ordinal);

        await _site.FollowAsync(server, Troubleshooting, "A server at its memory limit", Degraded);
        await server.PutKeyAsync("large", new string('x', 500_000));
    }

    [Fact]
    public async Task A_dead_node()
    {
        AgentProcess server = _site.Start("server-1", 1);
        AgentProcess client = _site.Start("app-1", 0);
        await _site.UntilWellAsync(client);
        await client.KillAsync();

        await _site.FollowAsync(server, Troubleshooting, "Run `consul status`", Degraded);
    }

    [Fact]
    public async Task A_service_without_a_healthy_instance()
    {
        AgentProcess server = _site.Start("server-1", 1);
        await _site.UntilWellAsync(server);
        await _site.UntilAsync(server, "consul status -service=web", Degraded, "Problem: 1 service has no instance at all: web.");
        await server.PutAsync("agent/service/register", """{"Name":"web","Check":{"TTL":"1h"}}""");
        await _site.UntilAsync(server, "consul status", exitCode: 0, "Notice: 1 service is starting: web (0 of 1).");
        await server.PutAsync("agent/check/update/service:web", """{"Status":"warning"}""");
        await _site.UntilAsync(server, "consul status -service=web", exitCode: 0);
        await server.PutAsync("agent/check/update/service:web", """{"Status":"critical","Output":"connection refused"}""");
        _site.StandIns["systemctl restart web"] = () => server.PutAsync("agent/check/pass/service:web", string.Empty);

        await _site.FollowAsync(server, Troubleshooting, "A service without a healthy instance", Degraded);
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    /// <returns>The error of the first write that is refused.</returns>
    private static async Task<string> FillAsync(AgentProcess server)
    {
        string value = new('x', 500_000);
        HttpRequestException refusal = await Assert.ThrowsAsync<HttpRequestException>(async () =>
        {
            for (int i = 0; i < 400; i++)
            {
                await server.PutKeyAsync(string.Create(CultureInfo.InvariantCulture, $"cache/{i}"), value);
            }
        });
        return refusal.Message;
    }

    private void WriteCaAndExpiredCertificate(string folder)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using var caKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var caRequest = new CertificateRequest("CN=Test CA", caKey, HashAlgorithmName.SHA256);
        caRequest.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, critical: true));
        caRequest.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(caRequest.PublicKey, critical: false));
        using X509Certificate2 ca = caRequest.CreateSelfSigned(now.AddYears(-2), now.AddYears(3));
        File.WriteAllText(Path.Combine(_site.Home, "consul-agent-ca.pem"), ca.ExportCertificatePem());
        File.WriteAllText(Path.Combine(_site.Home, "consul-agent-ca-key.pem"), caKey.ExportECPrivateKeyPem());

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=server.dc1.consul", key, HashAlgorithmName.SHA256);
        using X509Certificate2 expired = request.Create(ca, now.AddYears(-1), now.AddDays(-1), [1]);
        File.WriteAllText(Path.Combine(folder, "server.pem"), expired.ExportCertificatePem());
        File.WriteAllText(Path.Combine(folder, "server-key.pem"), key.ExportECPrivateKeyPem());
    }
}
