using System.Collections.Concurrent;
using System.Text.Json;
using System.Threading.Channels;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests.Size;

/// <summary>A <see cref="ServiceWatcher"/> against a scripted agent, which responds to a read of the feed when the test has one.</summary>
public sealed class FeedChangesWatchTests : MeshTest
{
    private readonly Channel<ProxyFeed> _feeds = Channel.CreateUnbounded<ProxyFeed>();
    private readonly ConcurrentQueue<bool> _askedForChanges = [];
    private readonly ScriptedMesh _agent = new();
    private volatile ProxySnapshot? _last;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_called_destination_stays_watched_until_it_leaves_the_feed(bool agentSendsChanges)
    {
        var options = new ConsulClientOptions { Address = $"127.0.0.1:{await StartServerAsync(it => AgentAsync(it, agentSendsChanges))}" };
        await using var session = new AgentSession(options, login: null, Runtime);
        using var stop = new CancellationTokenSource();
        var watcher = new ServiceWatcher(new RegisteredProxy("web"), session, JobBoard.Unread(), waits: true, next => _last = next);
        Task watching = watcher.RunAsync(stop.Token);
        FeedUpstream[] shops = [.. Enumerable.Range(0, 50).Select(ScriptedMesh.Shop)];

        await SendAsync(shops[..40]);
        _last!.Demand!(Query(0));
        await SkipPausesAsync(() => _last.Instances.ContainsKey(Query(0)));
        await SendAsync(shops[..41]);
        Assert.Equal([Query(0)], _last.Instances.Keys);

        await SendAsync(shops[1..42]);
        _last.Demand!(Query(41));
        await SkipPausesAsync(() => _last.Instances.ContainsKey(Query(41)));
        Assert.Equal([Query(41)], _last.Instances.Keys);
        Assert.Equal([false, true, true], _askedForChanges.Take(3));
        await stop.EndAsync(watching);
    }

    private static InstanceQuery Query(int number) => new($"shop-{number}", "dc1");

    private async Task SendAsync(FeedUpstream[] upstreams)
    {
        await _feeds.Writer.WriteAsync(ScriptedMesh.Transparent(15001, upstreams));
        await SkipPausesAsync(() => _last?.Config.Clusters.Has(new InstanceQuery(upstreams[^1].Upstream.DestinationName, "dc1")) == true);
    }

    private async Task AgentAsync(HttpContext context, bool sendsChanges)
    {
        byte[] body = context.Request.Path.Value!.Split('/') switch
        {
            [.., "proxy-config", _] => await FeedAsync(context, sendsChanges),
            [.., "roots"] => JsonSerializer.SerializeToUtf8Bytes(TestCa.Roots(TestCa.Shared)),
            [.., "leaf", var service] => JsonSerializer.SerializeToUtf8Bytes(TestCa.Shared.Leaf([TestCa.UriOf(service)])),
            _ => JsonSerializer.SerializeToUtf8Bytes(new[] { new { Target = 0, Status = 200, Index = 1 } }),
        };
        await context.Response.Body.WriteAsync(body, context.RequestAborted);
    }

    private async Task<byte[]> FeedAsync(HttpContext context, bool sendsChanges)
    {
        bool asks = context.Request.Query.ContainsKey("changes");
        _askedForChanges.Enqueue(asks);
        return _agent.Encode(await _feeds.Reader.ReadAsync(context.RequestAborted), isWhole: !(asks && sendsChanges));
    }
}
