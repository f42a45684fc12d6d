using System.Diagnostics;
using System.Globalization;
using K8sConsul.EndToEnd.Tests.MeshProxy;

namespace K8sConsul.EndToEnd.Tests.Outages;

/// <summary>
/// Goal: <c>consul status</c> raises no false alarm. Method: for ten minutes, all cores are busy, one service is rolled out again and
/// again between two agents while it is called, another is idle, and the leader changes. The command runs all the time, at each agent in
/// turn. <c>K8SCONSUL_FALSE_ALARM_MINUTES</c> sets another duration.
/// </summary>
[Tier(Tier.Full)]
[Collection(nameof(AloneCollection))]
public sealed class FalseAlarmTests : IAsyncDisposable
{
    private const string Leader = "/v1/status/leader";

    private readonly OutageSite _site = new();
    private readonly Sidecars _sidecars = new();
    private readonly List<BackgroundProcess> _load = [];

    private static TimeSpan Duration => TimeSpan.FromMinutes(
        double.Parse(Environment.GetEnvironmentVariable("K8SCONSUL_FALSE_ALARM_MINUTES") ?? "10", CultureInfo.InvariantCulture));

    [Fact]
    public async Task A_busy_datacenter_with_rollouts_and_idle_services_stays_well()
    {
        AgentProcess[] servers = [_site.Start("server-1", 3), _site.Start("server-2", 3), _site.Start("server-3", 3)];
        AgentProcess[] clients = [_site.Start("app-1", 0), _site.Start("app-2", 0)];
        AgentProcess[] agents = [.. servers, .. clients];
        await Task.WhenAll(agents.Select(static agent => agent.WaitUntilRegisteredAsync()));
        await servers[0].PutAsync("config", """{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}""");
        int port = Ports.Take();
        await _sidecars.StartAsync(clients[1], "idle");
        BackgroundProcess api = await _sidecars.StartAsync(clients[0], "api");
        await _sidecars.StartAsync(clients[0], "web", $$"""{"DestinationName": "api", "LocalBindPort": {{port}}}""");
        await _site.UntilAsync(servers[0], "consul status", exitCode: 0, "mesh ok 3 proxies report…");
        for (int core = 0; core < Environment.ProcessorCount; core++)
        {
            _load.Add(new BackgroundProcess("sha256sum", ["/dev/zero"]));
        }

        var elapsed = Stopwatch.StartNew();
        Task rollouts = RollOutAsync();
        int runs = 0;
        while (!rollouts.IsCompleted)
        {
            ShellResult status = await _site.RunExactAsync(agents[runs++ % agents.Length], "consul status");
            Assert.True(status.ExitCode == 0, $"run {runs}, after {elapsed.Elapsed}:\n{status.Output}{status.Error}");
        }

        await rollouts;
        TestContext.Current.TestOutputHelper?.WriteLine($"{runs} runs of consul status");

        async Task RollOutAsync()
        {
            for (int round = 0; elapsed.Elapsed < Duration; round++)
            {
                (AgentProcess from, AgentProcess to) = (clients[round % 2], clients[(round + 1) % 2]);
                BackgroundProcess next = await _sidecars.StartAsync(to, "api");
                await _sidecars.ExpectAsync(port, "/v1/agent/self", 200, $"\"NodeName\":\"{to.Name}\"", agents);
                await from.PutAsync("agent/service/deregister/api", string.Empty);
                await api.SignalAsync("TERM");
                await api.WaitForExitAsync();
                api = next;
                await _sidecars.ExpectAsync(port, Leader, 200, string.Empty, agents);
                if (round % 10 == 9)
                {
                    await _site.UntilAsync(servers[0], "consul operator raft transfer-leader", exitCode: 0);
                }
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable part in (IAsyncDisposable[])[.. _load, _sidecars, _site])
        {
            await part.DisposeAsync();
        }
    }
}
