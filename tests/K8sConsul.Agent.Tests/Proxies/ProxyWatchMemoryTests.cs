using K8sConsul.Acl;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Proxies;
using K8sConsul.Agent.Tests.Caching;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Agent.Tests.Proxies;

/// <summary>An agent with a heap of 16 MiB, whose servers never respond.</summary>
public sealed class ProxyWatchMemoryTests : IDisposable
{
    private const int Targets = 50;

    private static readonly Authorizer _stranger = Authorizer.Compile([], allowsByDefault: false, accessorId: "stranger");
    private static readonly Authorizer _service =
        Authorizer.Compile([AclRule.One(AclResource.Service, "web", AclAccess.Write)], allowsByDefault: false, accessorId: "web");

    private readonly ManualTime _time = new();
    private readonly MemoryBudget _memory;
    private readonly CancellationTokenSource _stop = new();
    private readonly ApiOperation _read;

    public ProxyWatchMemoryTests()
    {
        _memory = new MemoryBudget(new FakeHeap(16 * 1024 * 1024), _time);
        RuntimeConfig config = new ConfigLoader(ConfigHost.System()).Load(new ConfigInputs { DevMode = true }).Config!;
        _read = new ProxyHealthEndpoint(() => config, new ScriptedCluster(), _memory, new ManualTime()).Routes().Single().Find("GET")!;
    }

    public void Dispose() => _stop.Dispose();

    [Fact]
    public async Task The_sum_of_all_watches_is_bounded_and_strangers_take_nothing_from_proxies()
    {
        Task[] strangers = [.. Enumerable.Range(0, 100).Select(_ => WatchAsync(_stranger))];
        Task[] proxies = [.. Enumerable.Range(0, 100).Select(_ => WatchAsync(_service))];

        _time.Advance(RequestPool.WaitMax);
        await Assert.ThrowsAsync<ApiRefusedException>(() => Task.WhenAll([.. strangers[1..], .. proxies[26..]]).InTimeAsync());
        Assert.DoesNotContain([strangers[0], .. proxies[..26]], static watch => watch.IsCompleted);
        ApiRefusedException refused = await Assert.ThrowsAsync<ApiRefusedException>(() => proxies[^1]);
        Assert.Equal(429, refused.Status);
        Assert.StartsWith("Not enough memory: other watches of proxies", refused.Message, StringComparison.Ordinal);

        await _stop.CancelAsync();
        await Assert.ThrowsAsync<ApiRefusedException>(() => Task.WhenAll([.. strangers, .. proxies]).InTimeAsync());
        Assert.Equal((0, 0), (_memory.ProxyWatches.UsedBytes, _memory.OtherWatches.UsedBytes));
    }

    private Task<ApiResponse> WatchAsync(Authorizer authorizer)
    {
        ApiQuery query = ApiQuery.Parse(string.Join('&', Enumerable.Range(0, Targets).Select(static at => $"target=service%3Ds{at}")))!;
        var request = new ApiRequest
        {
            Method = "GET",
            Path = "/v1/agent/connect/proxy-health",
            Query = query,
            Authorizer = authorizer,
            Source = new ApiSource("n1", "dc1", "127.0.0.1"),
        };
        return _read.RunAsync(request, _stop.Token).AsTask();
    }
}
