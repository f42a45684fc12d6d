using System.Text.Json;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Server.Timelines;

namespace K8sConsul.Server.Tests.Timelines;

/// <summary>The timeline of whole agents, through an election and a restart.</summary>
[Collection(nameof(IdleClock))]
public sealed class TimelineClusterTests(IdleClock clock) : IAsyncDisposable
{
    private readonly ServerAgents _servers = new(clock);

    public ValueTask DisposeAsync() => _servers.DisposeAsync();

    [Fact]
    public async Task Events_outlast_an_election_and_a_restarted_server_gives_replayed_ones_no_time()
    {
        ServerAgent first = await _servers.FormAsync(3);
        foreach (ServerAgent server in _servers.All)
        {
            await clock.UntilAsync(() => server.Server.Raft.Freshness.HasBeenCurrent, "the server follows the log");
        }

        await RegisterAsync(first, "passing");
        await RegisterAsync(first, "critical");
        await first.StopAsync();
        ServerAgent second = await _servers.LeaderAsync(except: first);
        await RegisterAsync(second, "passing");

        HealthHistory kept = await ReadAsync(second);
        Assert.Equal(["joined", "left", "returned"], kept.Events.Select(static one => one.Kind));
        Assert.All(kept.Events, static one => Assert.NotNull(one.Time));

        await _servers.RestartAsync(first);
        HealthHistory replayed = await ReadAsync(first);
        Assert.Equal(first.Name, replayed.Server);
        Assert.Equal(kept.Events.Select(static one => one.Index), replayed.Events.Select(static one => one.Index));
        Assert.All(replayed.Events, static one => Assert.Null(one.Time));
        Assert.True(replayed.CompleteSince > kept.CompleteSince);
    }

    [Fact]
    public async Task The_overview_for_consul_status_names_a_flapping_instance()
    {
        ServerAgent server = await _servers.FormAsync(1);
        for (int i = 0; i < 5; i++)
        {
            await RegisterAsync(server, "passing");
            await RegisterAsync(server, "critical");
        }

        (_, string overview) = await server.CallAsync("GET", "/v1/internal/ui/catalog-overview");
        Assert.Contains("""Flapping":[{"Service":"web","ServiceID":"web","Node":"app"}]""", overview, StringComparison.Ordinal);
    }

    private static async Task RegisterAsync(ServerAgent server, string status)
    {
        string body = $$$"""
            {"Node":"app","Address":"10.0.0.1","Service":{"Service":"web"},
             "Check":{"Name":"http","ServiceID":"web","Status":"{{{status}}}"}}
            """;
        Assert.Equal(200, (await server.CallAsync("PUT", "/v1/catalog/register", body)).Status);
    }

    private static async Task<HealthHistory> ReadAsync(ServerAgent server)
    {
        (int status, string text) = await server.CallAsync("GET", "/v1/health/history/web");
        Assert.True(status == 200, text);
        return JsonSerializer.Deserialize(text, TimelineJsonContext.Default.HealthHistory)!;
    }
}
