using System.Net;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Tests.Support;
using K8sConsul.Loops;
using K8sConsul.Operator.Tests.GatewayApi;
using K8sConsul.Outcomes;
using K8sConsul.Registrator.Sync;
using K8sConsul.Registrator.Sync.ToConsul;
using K8sConsul.Registrator.Sync.ToKubernetes;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Registrator.Tests.Sync;

/// <summary>A service that fails keeps what it has, and the others go on. One server stands for both Kubernetes and Consul.</summary>
public sealed class SyncIsolationTests
{
    private const string KubeServices = "/api/v1/namespaces/shop/services";

    private static readonly SyncSettings _settings = new()
    {
        Owner = "me",
        WriteNamespace = "shop",
        KubeServiceType = KubeServiceType.Headless,
        ResyncInterval = TimeSpan.FromHours(1),
    };

    private readonly CollectingLogger<SyncLoop> _log = new();

    /// <summary>The first cannot be decoded, and the second makes the translation throw.</summary>
    [Theory]
    [InlineData("""{"ports": "none"}""")]
    [InlineData("null")]
    public async Task A_Service_that_fails_keeps_its_instances_and_those_of_a_deleted_one_are_removed(string spec)
    {
        await using ObjectServer server = await ObjectServer.StartAsync();
        server.Objects["/api/v1/services/bad"] = $$"""{"metadata": {"name": "bad", "namespace": "shop", "uid": "u"}, "spec": {{spec}} }""";
        ServeCatalog(server, $"{Instance("bad")}, {Instance("gone")}");
        using var stop = new CancellationTokenSource();
        SyncContext context = ContextOf(server, TestLoops.Owner());

        Task running = new CatalogReconciler(context).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => HasFailed(context, "the Service shop/bad"), "the pass has ended");
        await stop.EndAsync(running);

        Assert.Single(server.Requests, static request => request == "PUT /v1/catalog/deregister");
        Assert.True(Logged("deregister " + IdOf("gone")));
    }

    [Fact]
    public async Task An_unreadable_Service_in_a_denied_namespace_loses_its_instances()
    {
        await using ObjectServer server = await ObjectServer.StartAsync();
        server.Objects["/api/v1/services/bad"] = """{"metadata": {"name": "bad", "namespace": "shop"}, "spec": {"ports": "none"} }""";
        ServeCatalog(server, Instance("bad"));
        using var stop = new CancellationTokenSource();
        SyncContext context = ContextOf(server, TestLoops.Owner()) with { Settings = _settings with { DeniedNamespaces = ["shop"] } };

        Task running = new CatalogReconciler(context).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => Logged("deregister " + IdOf("bad")), "the instance is removed");
        await stop.EndAsync(running);

        Assert.False(Logged("cannot read the Service"));
    }

    [Fact]
    public async Task An_unreadable_slice_is_reported_and_the_other_slices_of_its_Service_are_synced()
    {
        await using ObjectServer server = await ObjectServer.StartAsync();
        server.Objects["/api/v1/services/web"] =
            """{"metadata": {"name": "web", "namespace": "shop"}, "spec": {"type": "ClusterIP", "ports": [{"port": 80}]} }""";
        AddSlice("good", """[{"addresses": ["192.0.2.1"]}]""");
        AddSlice("bad", "7");
        ServeCatalog(server, instances: "");
        server.Objects["/v1/catalog/register"] = "true";
        using var stop = new CancellationTokenSource();
        SyncContext context = ContextOf(server, TestLoops.Owner());

        Task running = new CatalogReconciler(context).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => HasFailed(context, "the EndpointSlice shop/bad"), "the pass has ended");
        await stop.EndAsync(running);

        Assert.True(Logged("to-consul: register web-shop-"));

        void AddSlice(string name, string endpoints) => server.Objects["/apis/discovery.k8s.io/v1/endpointslices/" + name] = $$"""
            {"metadata": {"name": "{{name}}", "namespace": "shop", "labels": {"{{SyncResources.ServiceNameLabel}}": "web"} },
             "addressType": "IPv4", "ports": [{"port": 80}], "endpoints": {{endpoints}} }
            """;
    }

    [Fact]
    public async Task A_Service_whose_only_slice_is_unreadable_keeps_its_instances()
    {
        await using ObjectServer server = await ObjectServer.StartAsync();
        server.Objects["/api/v1/services/web"] =
            """{"metadata": {"name": "web", "namespace": "shop"}, "spec": {"type": "ClusterIP", "ports": [{"port": 80}]} }""";
        server.Objects["/apis/discovery.k8s.io/v1/endpointslices/bad"] = $$"""
            {"metadata": {"name": "bad", "namespace": "shop", "labels": {"{{SyncResources.ServiceNameLabel}}": "web"} }, "endpoints": 7}
            """;
        ServeCatalog(server, Instance("web"));
        using var stop = new CancellationTokenSource();
        SyncContext context = ContextOf(server, TestLoops.Owner());

        Task running = new CatalogReconciler(context).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => HasFailed(context, "the EndpointSlice shop/bad"), "the pass has ended");
        await stop.EndAsync(running);

        Assert.DoesNotContain("PUT /v1/catalog/deregister", server.Requests);
    }

    [Fact]
    public async Task A_Service_that_is_no_longer_synced_loses_its_instances_although_its_slice_is_unreadable()
    {
        await using ObjectServer server = await ObjectServer.StartAsync();
        server.Objects["/api/v1/services/web"] =
            """{"metadata": {"name": "web", "namespace": "shop"}, "spec": {"type": "ExternalName", "externalName": "web.example"} }""";
        server.Objects["/apis/discovery.k8s.io/v1/endpointslices/bad"] = $$"""
            {"metadata": {"name": "bad", "namespace": "shop", "labels": {"{{SyncResources.ServiceNameLabel}}": "web"} }, "endpoints": 7}
            """;
        ServeCatalog(server, Instance("web"));
        using var stop = new CancellationTokenSource();

        Task running = new CatalogReconciler(ContextOf(server, TestLoops.Owner())).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => Logged("deregister " + IdOf("web")), "the instance is removed");
        await stop.EndAsync(running);

        Assert.Single(server.Requests, static request => request == "PUT /v1/catalog/deregister");
    }

    [Fact]
    public async Task A_service_that_Consul_cannot_return_keeps_its_Service_and_the_others_go_on()
    {
        await using ObjectServer server = await ObjectServer.StartAsync();
        foreach (string name in (string[])["bad", "gone"])
        {
            server.Objects[$"{KubeServices}/{name}"] = $$"""
                {"metadata": {"name": "{{name}}", "namespace": "shop", "labels": {"{{SyncResources.OwnerLabel}}": "me"} }, "spec": {} }
                """;
        }

        server.Objects["/v1/catalog/services"] = """{"consul": [], "bad": []}""";
        server.Failures["/v1/health/service/bad"] = HttpStatusCode.InternalServerError;
        using var stop = new CancellationTokenSource();

        Task running = new KubeReconciler(ContextOf(server, TestLoops.Owner())).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => Logged("delete Service gone"), "the other Service is deleted");
        await stop.EndAsync(running);

        Assert.DoesNotContain($"DELETE {KubeServices}/bad", server.Requests);
        Assert.True(Logged("cannot read bad"));
    }

    [Fact]
    public async Task Each_loop_is_reported_and_restarted()
    {
        await using ObjectServer server = await ObjectServer.StartAsync();
        var time = new ManualTime();
        var loops = LoopOwner.Standalone(NullLogger.Instance, time);
        SyncContext context = ContextOf(server, loops);
        ServeCatalog(server, Instance("gone"));
        server.Failures["/v1/catalog/node/k8s-sync"] = HttpStatusCode.InternalServerError;
        using var stop = new CancellationTokenSource();

        Task running = Task.WhenAll(new CatalogReconciler(context).RunAsync(stop.Token), new KubeReconciler(context).RunAsync(stop.Token));
        await TestLoops.FailEachAsync(loops, time, ["sync to-consul", "sync to-k8s", "watch of Consul", "watch of Service"]);

        Assert.Contains(context.Jobs.Read().Jobs, static job => job.Error?.Contains("background task", StringComparison.Ordinal) == true);
        server.Failures.Clear();
        await Eventually.TrueAsync(() => Logged("deregister " + IdOf("gone")), "the restarted loops work");
        await stop.EndAsync(running);
    }

    /// <summary>The board gets the error at the end of a pass.</summary>
    private static bool HasFailed(SyncContext context, string text) =>
        context.Jobs.Read().Jobs.Any(job => job.Name == JobKinds.ServiceSync.Name && job.Error.Contains(text, StringComparison.Ordinal));

    private static void ServeCatalog(ObjectServer server, string instances)
    {
        server.Objects["/v1/catalog/node/k8s-sync"] = $$"""{"Services": { {{instances}} } }""";
        server.Objects["/v1/health/node/k8s-sync"] = "[]";
        server.Objects["/v1/catalog/deregister"] = "true";
    }

    private static string IdOf(string name) => ServiceInstances.IdOf("me", new ObjectKey("shop", name), name, "192.0.2.1", 80);

    private static string Instance(string name) => $$"""
        "{{IdOf(name)}}": {"ID": "{{IdOf(name)}}", "Service": "{{name}}", "Address": "192.0.2.1", "Port": 80,
          "Meta": {"{{CatalogInstance.OwnerKey}}": "me", "{{ServiceInstances.NamespaceKey}}": "shop"} }
        """;

    private SyncContext ContextOf(ObjectServer server, LoopOwner loops) => new(
        _settings, server.Api, new ConsulClientOptions { Address = server.Address }, TimeProvider.System, _log, JobBoard.Unread(), loops);

    private bool Logged(string text) => _log.Lines.Any(line => line.Contains(text, StringComparison.Ordinal));
}
