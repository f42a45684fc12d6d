using K8sConsul.Controllers.Tests.Support;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Loops;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.GatewayApi;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Operator.Tests;

public sealed class OperatorLoopTests
{
    private static readonly string[] _expected =
    [
        "watch of ConsulCluster", "watch of ConsulBackup", "watch of ConsulPolicy", "watch of KubeGateway", "worker for ConsulCluster",
        "worker for ConsulBackup", "worker for ConsulRestore", "worker for mesh resources", "resync of mesh resources",
        "worker for ACLs, keys and queries", "plan of the Gateway API", "worker for statuses of the Gateway API", "claims of meshes",
        "pods without an agent", "warnings of pods", "deletion of namespaces",
    ];

    [Fact]
    public async Task Each_loop_is_restarted_or_ends_the_process()
    {
        await using ObjectServer server = await ObjectServer.StartAsync();
        var time = new ManualTime();
        var ended = new TaskCompletionSource();
        var loops = new LoopOwner(NullLogger.Instance, time, ended.SetResult);
        NullLoggerFactory loggers = NullLoggerFactory.Instance;
        var scope = new ScopeControllers(server.Api, inNamespace: null, TimeProvider.System, loggers);
        var options = new OperatorOptions("", "image", Namespace: null, Kubeconfig: null) { GatewayApi = new GatewayApiSettings() };
        using var stop = new CancellationTokenSource();
        Task running = Task.WhenAll(
            loops.RunAsync(scope.Watches(), stop.Token),
            OperatorRun.RunControllersAsync(
                server.Api, options, [scope], Platform.Default, loops, TimeProvider.System, loggers, stop.Token));

        await TestLoops.FailEachAsync(loops, time, _expected);
        Assert.False(ended.Task.IsCompleted);

        // This server has no watches, so the restart of the informer makes it list the new cluster.
        server.Objects[$"/apis/{ConsulCluster.Resource.ApiVersion}/consulclusters/new"] =
            """{"metadata": {"name": "new", "namespace": "shop", "uid": "u", "resourceVersion": "1"}, "spec": {} }""";
        Assert.True(loops.Fail("watch of ConsulCluster", new InvalidOperationException()));
        await time.AdvanceWhenArmedAsync(LoopOwner.Backoff.Pause(1));
        await Eventually.TrueAsync(
            () => server.Requests.Any(static request => request.Contains("/shop/consulclusters/new", StringComparison.Ordinal)),
            "the restarted loops work");

        Assert.True(loops.Fail(Assert.Single(loops.Running, static loop => loop.EndsProcess).Name, new InvalidOperationException()));
        await ended.Task.InTimeAsync();
        await stop.EndAsync(running);
    }
}
