using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Operator.Tests.GatewayApi;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Controllers.Tests.Caching;

public sealed class ReadCacheTests : IAsyncLifetime
{
    private const string Path = "/api/v1/namespaces/shop/services/web";

    private readonly ManualTime _time = new();
    private readonly ToldSource _source = new();
    private readonly CancellationTokenSource _stop = new();
    private ObjectServer _server = null!;
    private Informer<V1Service> _informer = null!;
    private Task _running = Task.CompletedTask;
    private int _changes;

    private ReadCache Cache => _server.Api.Cache;

    public async ValueTask InitializeAsync()
    {
        _server = await ObjectServer.StartAsync(_time);
        Store("first");
        _informer = new Informer<V1Service>(_source, _time, NullLogger.Instance);
        Cache.Follow(KubeResources.Services, inNamespace: null, _informer, (before, after) => before.Spec.Type == after.Spec.Type);
        _informer.Changed += _ => Interlocked.Increment(ref _changes);
        _source.List();
        _running = _informer.RunAsync(_stop.Token);
        await _informer.Synced.InTimeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.EndAsync(_running);
        _stop.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task A_response_is_repeated_until_a_relevant_change_in_its_namespace()
    {
        Assert.Equal(["first", "first"], await Task.WhenAll(ReadAsync(), ReadAsync()));
        Store("second");
        await ReportAsync("bank", "1");
        Assert.Equal("first", await ReadAsync());
        Assert.Single(_server.Requests);

        await ReportAsync("shop", "2");
        Assert.Equal("second", await ReadAsync());
        Store("third");
        await ReportAsync("shop", "3");
        Assert.Equal("second", await ReadAsync());
    }

    [Fact]
    public async Task A_write_is_read_before_the_watch_reports_it()
    {
        await ReadAsync();
        await Cache.ListAsync(KubeResources.Services, "shop", Selection.All, default);

        await _server.Api.ApplyAsync(KubeResources.Services, Service("shop", "1", "written"), default);

        Assert.Equal("written", await ReadAsync());
        Assert.Equal("written", (await Cache.ListAsync(KubeResources.Services, "shop", Selection.All, default)).Items[0].Spec.Type);
    }

    [Fact]
    public async Task While_the_watch_fails_every_read_is_a_request()
    {
        await ReadAsync();
        Store("second");

        _source.FailWatch(new IOException("reset"));

        await Eventually.TrueAsync(() => !_informer.IsCurrent, "the informer notices it");
        Assert.Equal("second", await ReadAsync());
        Store("third");
        Assert.Equal("third", await ReadAsync());
    }

    [Fact]
    public async Task A_caller_cannot_change_what_the_next_one_gets()
    {
        (await Cache.GetAsync(KubeResources.Services, "shop", "web", default))!.Spec.Type = "changed";

        Assert.Equal("first", await ReadAsync());
    }

    [Fact]
    public async Task A_kind_without_an_informer_is_cached_only_for_the_age_that_a_read_names()
    {
        await Cache.GetAsync(KubeResources.Secrets, "shop", "web", default);
        await Cache.GetAsync(KubeResources.Secrets, "shop", "web", default);
        for (int second = 0; second < 15; second++)
        {
            Assert.Null(await Cache.GetAsync(KubeResources.ConfigMaps, "shop", "web", TimeSpan.FromSeconds(10), default));
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(["secrets", "secrets", "configmaps", "configmaps"], _server.Requests.Select(request => request.Split('/')[^2]));
    }

    [Fact]
    public async Task The_kinds_of_an_API_version_share_one_discovery_and_a_failure_is_not_repeated()
    {
        _server.Objects["/apis/apps/v1"] = "not JSON";
        await Assert.ThrowsAnyAsync<System.Text.Json.JsonException>(() => Cache.ServesAsync(KubeResources.Deployments, default));
        _server.Objects["/apis/apps/v1"] = """{"resources": [{"name": "deployments"}]}""";

        Assert.True(await Cache.ServesAsync(KubeResources.Deployments, default));
        Assert.False(await Cache.ServesAsync(KubeResources.DaemonSets, default));
        Assert.False(await Cache.ServesAsync(KubeResources.Jobs, default));
        Assert.Equal(["GET /apis/apps/v1", "GET /apis/apps/v1", "GET /apis/batch/v1"], _server.Requests);
    }

    private static V1Service Service(string inNamespace, string version, string type) => new()
    {
        Metadata = new() { Name = "web", NamespaceProperty = inNamespace, ResourceVersion = version },
        Spec = new() { Type = type },
    };

    private void Store(string type) => _server.Objects[Path] = $$$"""{"metadata": {"name": "web"}, "spec": {"type": "{{{type}}}"}}""";

    private async Task<string> ReadAsync() => (await Cache.GetAsync(KubeResources.Services, "shop", "web", default))!.Spec.Type;

    private Task ReportAsync(string inNamespace, string version)
    {
        int before = Volatile.Read(ref _changes);
        _source.Tell(WatchEventType.Modified, Service(inNamespace, version, "same"));
        return Eventually.TrueAsync(() => Volatile.Read(ref _changes) > before, "the change is reported");
    }
}
