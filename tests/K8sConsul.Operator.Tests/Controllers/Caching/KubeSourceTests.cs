using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Controllers.Tests.Support;

namespace K8sConsul.Controllers.Tests.Caching;

public sealed class KubeSourceTests
{
    [Fact]
    public async Task Only_a_list_that_follows_a_watch_is_asked_of_the_cache_of_the_API_server()
    {
        using var server = new ScriptedCollection();
        using KubeApi api = server.Connect();
        KubeSource<V1ConfigMap> source = SourceOf(api, "shop");
        await ListAsync(source);
        await OpenWatchAsync(source, "7");
        await ListAsync(source);
        await ListAsync(source);

        Assert.Equal(["?limit=500", "?resourceVersionMatch=NotOlderThan&resourceVersion=7", "?limit=500"], server.Lists);
    }

    /// <summary>A version that the server has not reached is what a restore of etcd leaves behind.</summary>
    [Theory]
    [CiTier]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_real_server_lists_the_objects_again_also_if_it_lacks_the_version(bool isAhead)
    {
        KubeApiServer server = await KubeApiServer.SharedAsync();
        string space = await server.CreateNamespaceAsync();
        using var api = KubeApi.Connect("test", server.Kubeconfig, TimeProvider.System);
        var created = new V1ConfigMap { Metadata = new() { Name = "web", NamespaceProperty = space } };
        created = await api.CreateAsync(KubeResources.ConfigMaps, created, default);
        KubeSource<V1ConfigMap> source = SourceOf(api, space);

        await OpenWatchAsync(source, isAhead ? "999999999999" : created.ResourceVersion());

        Assert.Contains((await ListAsync(source)).Items, static item => item.Name() == "web");
    }

    private static KubeSource<V1ConfigMap> SourceOf(KubeApi api, string inNamespace) =>
        new(api, KubeResources.ConfigMaps, inNamespace, Selection.All, Random.Shared) { RelistsFromCache = true };

    private static Task<ResourceList<V1ConfigMap>> ListAsync(KubeSource<V1ConfigMap> source) =>
        source.ListAsync(static item => item, TestContext.Current.CancellationToken);

    private static async Task OpenWatchAsync(KubeSource<V1ConfigMap> source, string version) =>
        Assert.Equal(WatchEventType.Opened, (await source.WatchAsync(version, TestContext.Current.CancellationToken).FirstAsync()).Type);
}
