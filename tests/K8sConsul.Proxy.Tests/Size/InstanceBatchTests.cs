using System.Collections.Concurrent;
using System.Text.Json;
using K8sConsul.Contracts.Client;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests.Size;

public sealed class InstanceBatchTests : MeshTest
{
    /// <summary>The number of targets of each request.</summary>
    private readonly ConcurrentQueue<int> _requests = [];
    private readonly ConcurrentQueue<string> _published = [];

    /// <summary>The clock stands still, so no batch sends a second request by itself.</summary>
    [Fact]
    public async Task A_change_of_the_watched_services_repeats_one_request_and_reads_only_the_new_one()
    {
        const int Full = InstanceWatcher.TargetsPerRequestMax;
        var agent = new ConsulClientOptions { Address = $"127.0.0.1:{await StartServerAsync(AgentAsync)}" };
        await using var session = new AgentSession(agent, login: null, Runtime);
        await using var watcher = new InstanceWatcher(session, JobBoard.Unread(), Publish);
        await watcher.ChangeAsync([.. Enumerable.Range(0, (2 * Full) + 10).Select(number => Query($"s{number}"))], removed: []);
        await Eventually.TrueAsync(() => _published.Count == (2 * Full) + 10, "all services are read");
        Assert.Equal([10, Full, Full], _requests.Order());
        _requests.Clear();
        _published.Clear();

        await watcher.ChangeAsync([Query("new")], [Query("s0")]);

        await Eventually.TrueAsync(() => !_published.IsEmpty, "the new service is read");
        Assert.Equal(["new"], _published);
        Assert.Equal([Full], _requests);
    }

    private static InstanceQuery Query(string name) => new(name, "dc1");

    private void Publish(IReadOnlyList<InstanceUpdate> updates)
    {
        foreach (InstanceUpdate update in updates)
        {
            _published.Enqueue(update.Query.Name);
        }
    }

    private async Task AgentAsync(HttpContext context)
    {
        string?[] targets = context.Request.Query["target"].ToArray();
        _requests.Enqueue(targets.Length);
        var results = targets.Index()
            .Where(target => target.Item!.EndsWith("index=0", StringComparison.Ordinal))
            .Select(target => new { Target = target.Index, Status = 200, Index = 7 });
        await context.Response.Body.WriteAsync(JsonSerializer.SerializeToUtf8Bytes(results), context.RequestAborted);
    }
}
