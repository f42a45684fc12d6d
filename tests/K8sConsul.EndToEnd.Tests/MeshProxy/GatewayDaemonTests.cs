using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.MeshProxy;

/// <summary>An API gateway that registers itself, in front of a sidecar whose application is the agent's HTTP API.</summary>
public sealed class GatewayDaemonTests : IAsyncLifetime
{
    private const string Path = "/v1/status/leader";

    private readonly Shell _shell = new(AgentProcess.Program);
    private readonly Sidecars _sidecars = new();
    private readonly int _port = Ports.Take();
    private readonly AgentProcess _agent;

    public GatewayDaemonTests() => _agent = new AgentProcess("agent", _shell.Directory, "-dev");

    public async ValueTask InitializeAsync()
    {
        await _agent.StartWithLeaderAsync();
        await ListenAtAsync(_port);
        await _agent.PutAsync("config", """{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}""");
        await _agent.PutAsync("config", """
            {"Kind": "http-route", "Name": "api", "Parents": [{"Name": "edge"}], "Rules": [{"Services": [{"Name": "api"}]}]}
            """);
        await _sidecars.StartAsync(_agent, "api");
    }

    public async ValueTask DisposeAsync()
    {
        await _sidecars.DisposeAsync();
        await _agent.DisposeAsync();
        _shell.Dispose();
    }

    [Fact]
    [CiTier]
    public async Task A_gateway_is_replaced_under_load_without_a_failed_request()
    {
        string flag = $"-handover-socket={_shell.Directory}/handover";
        await using BackgroundProcess first = Start(flag);
        await UntilHealthyAsync(first);
        await _sidecars.ExpectAsync(_port, Path, 200, string.Empty, [_agent]);
        ConcurrentQueue<string> failures = [];
        using var stop = new CancellationTokenSource();
        Task<int>[] load =
        [
            .. Enumerable.Range(0, 6).Select(i => RepeatAsync($"http://127.0.0.1:{_port}{Path}", i % 3, failures, stop.Token)),
            RepeatAsync($"{_agent.Http.BaseAddress}v1/agent/health/service/id/edge", style: 0, failures, stop.Token),
        ];

        await using BackgroundProcess second = Start(flag);
        Assert.Equal(0, await first.WaitForExitAsync());
        await using BackgroundProcess third = Start(flag);
        Assert.Equal(0, await second.WaitForExitAsync());
        await stop.CancelAsync();

        Assert.All(await Task.WhenAll(load), count => Assert.True(count > 0));
        Assert.Empty(failures);
        await third.SignalAsync("TERM");
        Assert.Equal(0, await third.WaitForExitAsync());
        Assert.DoesNotContain("edge", await _agent.Http.GetStringAsync("/v1/agent/services"));
    }

    [Fact]
    [FullTier(Part.Mesh)]
    public async Task A_gateway_survives_signals_registers_its_port_and_leaves_the_registration_of_another()
    {
        await using BackgroundProcess first = Start();
        await UntilHealthyAsync(first);
        Assert.Equal(_port, await RegisteredPortAsync());
        foreach ((int earlier, string signal) in new[] { (0, "HUP"), (1, "USR1") })
        {
            await first.SignalAsync(signal);
            await first.WaitUntilAsync($"it reloads at {signal}", () => Task.FromResult(first.Log.Split("Reloading").Length > earlier + 1));
        }

        int moved = Ports.Take();
        await ListenAtAsync(moved);
        await first.WaitUntilAsync("it registers the new port", async () => await RegisteredPortAsync() == moved);

        await using BackgroundProcess second = Start();
        await second.WaitUntilAsync("it waits for the port", () => Task.FromResult(second.Log.Contains("Cannot listen")));
        await first.SignalAsync("TERM");
        Assert.Equal(0, await first.WaitForExitAsync());
        Assert.Contains("Not deregistering", first.Log);
        await _sidecars.ExpectAsync(moved, Path, 200, string.Empty, [_agent]);
    }

    [Fact]
    [FullTier(Part.Mesh)]
    public async Task A_gateway_that_stops_before_it_is_ready_deregisters_unless_another_serves()
    {
        using (var occupant = new TcpListener(IPAddress.Loopback, _port))
        {
            occupant.Start();
            await StopBeforeReadyAsync();
            Assert.DoesNotContain("edge", await _agent.Http.GetStringAsync("/v1/agent/services"));
        }

        await using BackgroundProcess serving = Start();
        await UntilHealthyAsync(serving);
        await StopBeforeReadyAsync();
        Assert.True((await _agent.Http.GetAsync("/v1/agent/health/service/id/edge")).IsSuccessStatusCode);

        async Task StopBeforeReadyAsync()
        {
            await using BackgroundProcess gateway = Start();
            await gateway.WaitUntilAsync("it waits for the port", () => Task.FromResult(gateway.Log.Contains("Cannot listen")));
            await gateway.SignalAsync("TERM");
            Assert.Equal(0, await gateway.WaitForExitAsync());
        }
    }

    /// <param name="style">0 keeps its connection, 1 opens one for each request, and 2 uses HTTP/2.</param>
    /// <returns>The number of requests.</returns>
    private static async Task<int> RepeatAsync(string url, int style, ConcurrentQueue<string> failures, CancellationToken stop)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            DefaultRequestHeaders = { ConnectionClose = style == 1 ? true : null },
            DefaultRequestVersion = style == 2 ? HttpVersion.Version20 : HttpVersion.Version11,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        int count = 0;
        for (; !stop.IsCancellationRequested; count++)
        {
            try
            {
                await client.GetStringAsync(url, CancellationToken.None);
            }
            catch (HttpRequestException failure)
            {
                failures.Enqueue($"{url}, style {style}: {failure.GetBaseException().Message}");
            }
        }

        return count;
    }

    /// <summary>Unless it waits, a gateway exits if its first connection to the agent takes 3 s, as it can on a busy machine.</summary>
    private BackgroundProcess Start(params string[] flags) => new(
        AgentProcess.Program,
        [
            "connect", "proxy", $"-http-addr={_agent.Address}:{_agent.HttpPort}", "-gateway=api", "-register", "-service=edge",
            "-wait-for-registration", .. flags,
        ]);

    private Task ListenAtAsync(int port) => _agent.PutAsync("config", $$"""
        {"Kind": "api-gateway", "Name": "edge", "Listeners": [{"Name": "web", "Port": {{port}}, "Protocol": "http"}]}
        """);

    private Task UntilHealthyAsync(BackgroundProcess gateway) => gateway.WaitUntilAsync(
        "the gateway is healthy", async () => (await _agent.Http.GetAsync("/v1/agent/health/service/id/edge")).IsSuccessStatusCode);

    private async Task<int> RegisteredPortAsync() =>
        (int)JsonNode.Parse(await _agent.Http.GetStringAsync("/v1/agent/service/edge"))!["Port"]!;
}
