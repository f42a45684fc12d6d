using System.Text.Json;
using K8sConsul.Extensions;
using K8sConsul.Extensions.Agent;
using K8sConsul.Extensions.Discovery;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Clients.Tests;

/// <summary>The requests that discovery sends, as a mock of an agent sees them.</summary>
public sealed class InstanceQueryTests
{
    [Fact]
    public async Task A_large_service_that_vanishes_causes_only_a_few_requests()
    {
        string list = JsonSerializer.Serialize(Enumerable.Range(0, 100).Select(static i => new { Node = new { Node = $"node-{i}" } }));
        int probes = 0;
        await using WebApplication mock = TestApplication.Builder().Build();
        mock.MapGet("/v1/health/service/api", () => Results.Text(Interlocked.Exchange(ref list, "[]")));
        mock.MapGet("/v1/coordinate/node/{name}", () =>
        {
            Interlocked.Increment(ref probes);
            return Results.NotFound();
        });
        await mock.StartAsync();
        var options = new ConsulOptions { Address = new Uri(mock.Urls.Single()).Authority, RequestTimeout = Eventually.Timeout };
        using var agent = new AgentConnection(options, TimeProvider.System);
        var query = new InstanceQuery(agent, new ServiceTarget("api", Datacenter: null), new ConsulDiscoveryOptions());
        Assert.Equal(100, (await query.NextAsync(default)).Count);

        Assert.Empty(await query.NextAsync(default));

        Assert.Equal(InstanceQuery.ProbedNodesMax, probes);
    }

    [Fact]
    public async Task Every_request_goes_to_the_datacenter_of_the_URL_and_probes_the_registered_spelling()
    {
        string list = """[{"Node": {"Node": "host"}, "Service": {"Service": "Shop.Api"}}]""";
        List<string> requests = [];
        await using WebApplication mock = TestApplication.Builder().Build();
        mock.MapGet("/v1/{**path}", (string path, string dc) =>
        {
            requests.Add($"{dc} {path}");
            return path.StartsWith("health/") ? Results.Text(Interlocked.Exchange(ref list, "[]")) : Results.NotFound();
        });
        await mock.StartAsync();
        using var agent = new AgentConnection(new ConsulOptions { Address = mock.Urls.Single() }, TimeProvider.System);
        var query = new InstanceQuery(agent, new ServiceTarget("shop.api", "dc2"), new ConsulDiscoveryOptions { Datacenter = "dc3" });

        Assert.Single(await query.NextAsync(default));
        Assert.Empty(await query.NextAsync(default));

        Assert.Equal(
            ["dc2 health/service/shop.api", "dc2 config/service-defaults/Shop.Api", "dc2 coordinate/node/host"], requests.Distinct());
    }
}
