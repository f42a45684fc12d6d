using System.Net;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Tests.Support;
using K8sConsul.Operator.Tests.GatewayApi;
using K8sConsul.Outcomes;
using K8sConsul.Registrator.Sync;
using K8sConsul.Registrator.Sync.ToConsul;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Registrator.Tests.Sync;

/// <summary>One server stands for both Kubernetes and Consul.</summary>
public sealed class CatalogReconcilerTests
{
    private const string Node = "/v1/catalog/node/k8s-sync";
    private const string Register = "/v1/catalog/register";

    [Fact]
    public async Task A_refused_instance_is_tried_again_without_reading_the_whole_node()
    {
        await using ObjectServer server = await ObjectServer.StartAsync();
        server.Objects["/api/v1/services/web"] = """
            {"metadata": {"name": "web", "namespace": "shop", "uid": "u", "resourceVersion": "1"},
             "spec": {"externalIPs": ["192.0.2.1"], "ports": [{"port": 80}]}}
            """;
        server.Objects[Node] = """{"Services": {}}""";
        server.Objects["/v1/health/node/k8s-sync"] = "[]";
        server.Failures[Register] = HttpStatusCode.BadRequest;
        var settings = new SyncSettings { Owner = "me", ResyncInterval = TimeSpan.FromHours(1) };
        var consul = new ConsulClientOptions { Address = server.Address };
        var context =
            new SyncContext(settings, server.Api, consul, TimeProvider.System, NullLogger.Instance, JobBoard.Unread(), TestLoops.Owner());
        using var stop = new CancellationTokenSource();

        Task running = new CatalogReconciler(context).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => server.Requests.Count(static one => one == "PUT " + Register) >= 3, "it is tried three times");
        await stop.EndAsync(running);

        Assert.Single(server.Requests, static one => one == "GET " + Node);
    }
}
