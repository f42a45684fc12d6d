using System.Collections.Concurrent;
using System.Net;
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

    [Fact]
    public async Task A_batch_that_restarts_with_another_token_reads_all_its_services_again()
    {
        var agent = new ConsulClientOptions { Address = $"127.0.0.1:{await StartServerAsync(AgentAsync)}", Token = "first" };
        await using var session = new AgentSession(agent, login: null, Runtime) { Reread = () => agent };
        await using var watcher = new InstanceWatcher(session, JobBoard.Unread(), Publish);
        await watcher.ChangeAsync([Query("old")], removed: []);
        await Eventually.TrueAsync(() => !_published.IsEmpty, "the service is read");
        _published.Clear();

        agent = agent with { Token = "second" };
        await watcher.ChangeAsync([Query("new")], removed: []);

        await Eventually.TrueAsync(() => _published.Contains("new"), "the new service is read");
        Assert.Equal(["old", "new"], _published);
    }

    /// <summary>The instance with port 0 cannot be dialed, but counts for the positions.</summary>
    [Fact]
    public async Task Changes_are_applied_to_the_last_list_and_those_that_do_not_fit_cause_a_whole_read()
    {
        ConcurrentQueue<string> lists = [];
        var agent = new ConsulClientOptions { Address = $"127.0.0.1:{await StartServerAsync(ChangingAgentAsync)}" };
        await using var session = new AgentSession(agent, login: null, Runtime);
        await using var watcher = new InstanceWatcher(session, JobBoard.Unread(), updates =>
            lists.Enqueue(string.Join(' ', updates[0].Instances!.Select(static it => ((IPEndPoint)it.Address.EndPoint).Port))));

        await watcher.ChangeAsync([Query("db")], removed: []);
        await SkipPausesAsync(() => lists.Count >= 3);

        Assert.Equal(["1 2 3", "1 4 5 3", "1 2 3"], lists.Take(3));

        static Task ChangingAgentAsync(HttpContext context)
        {
            (string Hash, object[]? Changes, int[] Ports) next = context.Request.Query["hashes"].ToString() switch
            {
                "none" => ("a", null, [0, 1, 2, 3]),
                "a" => ("b", [new { At = 2, Removed = 1, Added = 2 }], [4, 5]),
                _ => ("c", [new { At = 9, Removed = 1 }], []),
            };
            var instances = next.Ports.Select(static port => new { Service = new { Address = "10.0.0.1", Port = port } });
            var result = new { Target = 0, Status = 200, Index = 7, next.Hash, next.Changes, Instances = instances };
            return context.Response.Body.WriteAsync(JsonSerializer.SerializeToUtf8Bytes(new[] { result }), context.RequestAborted).AsTask();
        }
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
