using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.EndToEnd.Tests;

/// <summary>
/// A cluster of an earlier release is upgraded while in use, and then gets ACLs and TLS. All agents read one configuration file, each
/// when it is restarted.
/// </summary>
public sealed class SecuringTests(ITestOutputHelper output) : IDisposable
{
    private const string Secret = "8a0c3b7e-54f1-4a1d-9b7c-0f6a4f8d2e11";

    private readonly TestAuthority _authority = new();

    private string Settings => _authority.PathOf("agent.hcl");

    public void Dispose() => _authority.Dispose();

    [Fact]
    [FullTier(Part.Upgrades)]
    public Task An_open_cluster_is_upgraded_and_gets_ACLs_and_TLS_by_rolling_restarts_without_an_outage() =>
        UpgradeAndSecureAsync(Release.Previous);

    [Fact]
    [FullTier(Part.Upgrades)]
    public Task An_open_cluster_of_the_release_before_the_mesh_is_upgraded_and_secured() => UpgradeAndSecureAsync(Release.BeforeMesh);

    private async Task UpgradeAndSecureAsync(Release release)
    {
        _authority.Issue("server.dc1.consul").Dispose();
        const string Open = "leave_on_terminate = false";
        string tokens = $"tokens {{ master = \"{Secret}\" agent = \"{Secret}\" }}";
        string allowing = $"{Open} acl {{ enabled = true default_policy = \"allow\" {tokens} }}";
        string denying = $"{Open} acl {{ enabled = true default_policy = \"deny\" {tokens} }}";
        string certified = $"{denying} ca_file = \"{_authority.PathOf("ca.pem")}\" cert_file = \"{_authority.PathOf("server.dc1.consul.pem")}\" key_file = \"{_authority.PathOf("server.dc1.consul-key.pem")}\"";
        List<string> steps = [Open, allowing, denying, certified, certified + " verify_server_hostname = true", certified + " verify_server_hostname = true verify_incoming = true"];
        await File.WriteAllTextAsync(Settings, Open);
        await using Cluster cluster = await Cluster.StartWithAsync(release.Program, servers: 3, clients: 1, "-config-file=" + Settings);
        foreach (AgentProcess agent in cluster.All)
        {
            agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", Secret);
            agent.Executable = AgentProcess.Program;
        }

        await using var load = new WriteLoad([.. cluster.All], "secured", connections: 4);
        load.Start();
        foreach (string step in steps)
        {
            await File.WriteAllTextAsync(Settings, step);
            foreach (AgentProcess agent in cluster.All)
            {
                // There is no outage: writes are acknowledged while the agent is down.
                await agent.SignalAsync("TERM");
                await load.NextAcknowledgementAsync();
                agent.Start();
                await cluster.WaitUntilWholeAsync();
                await cluster.WaitForVotersAsync();
                await AssertDiscoveryWorksAsync(cluster.Clients[0], agent);
            }
        }

        await AssertRefusesStrangersAsync(cluster.Clients[0]);
        await AssertRefusesPlainAsync(cluster.Servers[0]);

        // A new certificate is shown to whoever connects from now on, and nobody notices.
        long failed = load.Failed;
        using X509Certificate2 renewed = _authority.Issue("server.dc1.consul");
        foreach (AgentProcess agent in cluster.All)
        {
            await agent.SendSignalAsync("HUP");
        }

        foreach (AgentProcess server in cluster.Servers)
        {
            await Eventually.TrueAsync(
                $"{server.Name} shows its new certificate",
                async () => await CertificateOfAsync(server) == renewed.Thumbprint,
                () => server.Log);
        }

        await load.NextAcknowledgementAsync();
        Assert.Equal(failed, load.Failed);
        await load.StopAsync();
        List<string> present = await cluster.Clients[0].Http.GetFromJsonAsync<List<string>>("/v1/kv/?keys&consistent") ?? [];
        Assert.Empty(load.Acknowledged.Except(present, StringComparer.Ordinal));
        output.WriteLine($"{load.Acknowledged.Count} writes, none lost, longest pause {load.LongestPause.TotalSeconds:0.0} s");
    }

    /// <summary>Whatever their releases, a service of one agent is found at the other, also by a cached read.</summary>
    private static async Task AssertDiscoveryWorksAsync(AgentProcess reader, AgentProcess owner)
    {
        string name = $"web-{owner.ProcessId}";
        using HttpResponseMessage response = await owner.Http.PutAsJsonAsync(
            "/v1/agent/service/register", new { Name = name, Check = new { TTL = "1h", Status = "passing" } });
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        await Eventually.TrueAsync(
            $"{reader.Name} finds the service of {owner.Name}",
            async () => (await reader.Http.GetStringAsync($"/v1/health/service/{name}?passing&cached")).Contains("service:" + name),
            () => owner.Log + reader.Log);
    }

    private static async Task AssertRefusesStrangersAsync(AgentProcess agent)
    {
        using var stranger = new HttpClient { BaseAddress = agent.Http.BaseAddress };
        using HttpResponseMessage answer = await stranger.GetAsync("/v1/kv/secured/0/0");
        Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
    }

    private static async Task AssertRefusesPlainAsync(AgentProcess server)
    {
        using var client = new TcpClient(server.Address, server.ServerPort);
        await client.GetStream().WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray());
        try
        {
            Assert.Equal(0, await client.GetStream().ReadAsync(new byte[1]).AsTask().WaitAsync(Eventually.Timeout));
        }
        catch (IOException)
        {
            // Closed by a reset: as good.
        }
    }

    private static async Task<string> CertificateOfAsync(AgentProcess server)
    {
        using var client = new TcpClient(server.Address, server.ServerPort);
        string thumbprint = string.Empty;
        await using var tls = new SslStream(client.GetStream(), leaveInnerStreamOpen: false, (_, certificate, _, _) =>
        {
            thumbprint = ((X509Certificate2)certificate!).Thumbprint;
            return true;
        });
        await tls.AuthenticateAsClientAsync("server.dc1.consul");
        return thumbprint;
    }
}
