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
        var query = new InstanceQuery(agent, "api", new ConsulDiscoveryOptions());
        Assert.Equal(100, (await query.NextAsync(default)).Count);

        Assert.Empty(await query.NextAsync(default));

        Assert.Equal(InstanceQuery.ProbedNodesMax, probes);
    }
}
