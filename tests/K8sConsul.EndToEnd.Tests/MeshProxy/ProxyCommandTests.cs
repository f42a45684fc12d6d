using System.Net;
using System.Net.Sockets;

namespace K8sConsul.EndToEnd.Tests.MeshProxy;

public sealed class ProxyCommandTests
{
    /// <summary>The agent's own HTTP API serves as the application.</summary>
    [Fact]
    [CiTier]
    public async Task Proxies_from_flags_register_serve_a_service_and_a_prepared_query_and_deregister()
    {
        using var shell = new Shell(AgentProcess.Program);
        await using var agent = new AgentProcess("agent", shell.Directory, "-dev");
        await agent.StartWithLeaderAsync();
        using var query = new StringContent("""{"Name": "nearest", "Service": {"Service": "db"}}""");
        (await agent.Http.PostAsync("/v1/query", query)).EnsureSuccessStatusCode();
        (string api, int[] ports) = ($"{agent.Address}:{agent.HttpPort}", Ports.Take(3));
        BackgroundProcess Start(string flags) => new(AgentProcess.Program, $"connect proxy -http-addr {api} {flags}".Split(' '));

        await using BackgroundProcess db = Start($"-service db -listen 127.0.0.1:{ports[0]} -service-addr {api} -register");
        await using BackgroundProcess web = Start($"-service web -upstream db:{ports[1]} -upstream nearest.query:{ports[2]}");

        foreach (int port in ports[1..])
        {
            await web.WaitUntilAsync(
                "the upstream responds",
                async () => (await shell.RunAsync($"curl -s 127.0.0.1:{port}/v1/agent/services")).Output.Contains("db-proxy"));
        }

        await db.SignalAsync("TERM");
        Assert.Equal(0, await db.WaitForExitAsync());
        Assert.Contains("==> Consul Connect proxy shutdown", db.Log);
        Assert.DoesNotContain("no effect", db.Log + web.Log);
        Assert.DoesNotContain("db-proxy", await agent.Http.GetStringAsync("/v1/agent/services"));
        Assert.Equal(
            new ShellResult(1, "", "==> Error preparing configuration: No sidecar proxy registered for nope\n"),
            await shell.RunAsync($"consul connect proxy -http-addr {api} -sidecar-for nope"));
    }

    [Fact]
    [FullTier(Part.Mesh)]
    public async Task A_gateway_registers_itself_again_when_the_agent_has_lost_it_and_deregisters()
    {
        using var shell = new Shell(AgentProcess.Program);
        await using var agent = new AgentProcess("agent", shell.Directory, "-dev");
        await agent.StartWithLeaderAsync();
        string command = $"connect proxy -http-addr {agent.Address}:{agent.HttpPort} -gateway";
        await using var gateway = new BackgroundProcess(AgentProcess.Program, $"{command} ingress -register -service edge".Split(' '));
        await UntilHealthyAsync();

        await agent.KillAsync();
        await agent.StartWithLeaderAsync();
        await UntilHealthyAsync();
        await agent.PutAsync("agent/service/deregister/edge", "");
        await UntilHealthyAsync();
        Assert.Contains("No mesh-gateway is registered", (await shell.RunAsync($"consul {command} mesh")).Error);
        Assert.Contains("is the ingress-gateway edge", (await shell.RunAsync($"consul {command} mesh -proxy-id edge")).Error);
        Assert.Contains("need -gateway and -register", (await shell.RunAsync($"consul {command} mesh -address :1")).Error);

        await gateway.SignalAsync("TERM");
        Assert.Equal(0, await gateway.WaitForExitAsync());
        Assert.DoesNotContain("edge", await agent.Http.GetStringAsync("/v1/agent/services"));

        Task UntilHealthyAsync() => gateway.WaitUntilAsync(
            "the gateway is healthy", async () => (await agent.Http.GetAsync("/v1/agent/health/service/id/edge")).IsSuccessStatusCode);
    }

    [Fact]
    [FullTier(Part.Mesh)]
    public async Task An_API_gateway_says_in_its_check_what_is_wrong()
    {
        using var shell = new Shell(AgentProcess.Program);
        await using var agent = new AgentProcess("agent", shell.Directory, "-dev");
        await agent.StartWithLeaderAsync();
        int port = Ports.Take(1)[0];
        using var occupant = new TcpListener(IPAddress.Loopback, port);
        occupant.Start();
        await agent.PutAsync("config", """{"Kind": "file-system-certificate", "Name": "shop", "Certificate": "a", "PrivateKey": "b"}""");
        await agent.PutAsync("config", $$"""
            {"Kind": "api-gateway", "Name": "edge", "Listeners": [{"Name": "tls", "Port": {{port}}, "Protocol": "http",
             "TLS": {"Certificates": [{"Kind": "file-system-certificate", "Name": "shop"}]} }]}
            """);
        string command = $"connect proxy -http-addr {agent.Address}:{agent.HttpPort} -gateway api -register -service edge";
        await using var gateway = new BackgroundProcess(AgentProcess.Program, command.Split(' '));

        await UntilAsync("critical", "already in use");
        occupant.Stop();
        await UntilAsync("warning", "listener tls has no usable certificate");

        Task UntilAsync(string status, string output) => gateway.WaitUntilAsync(
            $"the check is {status}",
            async () => (await agent.Http.GetStringAsync($"/v1/health/state/{status}")).Contains(output, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_restarted_agent_checks_its_sidecars_and_gateways_at_once()
    {
        using var shell = new Shell(AgentProcess.Program);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using var agent = new AgentProcess("agent", shell.Directory, "-server", "-bootstrap");
        await agent.StartWithLeaderAsync();
        foreach ((string name, int port) in new[] { ("up", ((IPEndPoint)listener.LocalEndpoint).Port), ("down", Ports.Take(1)[0]) })
        {
            await agent.PutAsync("agent/service/register", $$"""
                {"Name": "{{name}}", "Port": 80, "Check": {"TCP": "{{listener.LocalEndpoint}}", "Interval": "24h"},
                 "Connect": {"SidecarService": {"Port": {{port}} } } }
                """);
            await agent.PutAsync("agent/service/register", $$"""
                {"Kind": "mesh-gateway", "Name": "{{name}}-gateway", "Port": {{port}},
                 "Check": {"TCP": "127.0.0.1:{{port}}", "Interval": "24h"} }
                """);
        }

        await agent.KillAsync();
        await agent.StartWithLeaderAsync();

        const string Health = "/v1/agent/health/service/id/";
        foreach (string id in new[] { "up-sidecar-proxy", "up-gateway" })
        {
            await Eventually.TrueAsync($"{id} passes", async () => (await agent.Http.GetAsync(Health + id)).IsSuccessStatusCode);
        }

        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await agent.Http.GetAsync(Health + "down-sidecar-proxy")).StatusCode);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await agent.Http.GetAsync(Health + "down-gateway")).StatusCode);
    }

    [Fact]
    [FullTier(Part.Mesh)]
    public async Task Redirected_traffic_passes_the_proxy_over_IPv4_and_IPv6()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess && File.Exists("/proc/net/if_inet6"), "needs root and IPv6");
        using var shell = new Shell(AgentProcess.Program);

        ShellResult result = await shell.RunAsync(
            "unshare --net --pid --fork --kill-child --mount-proc bash \"$SCRIPT\"",
            ("SCRIPT", Checkout.File("tests/K8sConsul.EndToEnd.Tests/MeshProxy/transparent.sh")));

        Assert.True(result.ExitCode == 0, result.Output + result.Error);
        Assert.Equal(
            "excluded: hello hello\nplaintext: refused refused\njumps: 4\npassthrough: hello hello\nmesh only: hello refused\n",
            result.Output);
    }
}
