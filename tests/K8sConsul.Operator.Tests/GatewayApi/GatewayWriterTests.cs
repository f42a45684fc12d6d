using System.Collections.Concurrent;
using System.Net;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.GatewayApi;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Operator.Tests.GatewayApi;

/// <summary>The repair of a Gateway's objects. A scripted HTTP server stands for Kubernetes.</summary>
public sealed class GatewayWriterTests
{
    private readonly ConcurrentDictionary<string, string> _objects = new(StringComparer.Ordinal);

    public GatewayWriterTests() => EntityJson.Register();

    [Theory]
    [InlineData("secrets")]
    [InlineData("configmaps")]
    public async Task An_object_that_pods_read_is_restored_within_seconds_if_a_pod_is_not_ready(string plural)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        await using WebApplication server = builder.Build();
        server.Run(RespondAsync);
        await server.StartAsync();
        using var api = new KubeApi(new KubernetesClientConfiguration { Host = server.Urls.Single() }, "test");
        var time = new ManualTime();
        var log = new CollectingLogger<GatewayWriterTests>();
        var writer = new GatewayWriter(api, "image", time, log);
        var scene = new Scene();
        await writer.ApplyAsync(scene.Plan, default);
        Assert.Empty(log.Lines);

        Assert.False(await IsRestoredAsync("replicas: 2, readyReplicas: 2"));
        Assert.True(await IsRestoredAsync("replicas: 3, readyReplicas: 2"));
        Assert.Contains("shop/edge-gateway was missing", Assert.Single(log.Lines), StringComparison.Ordinal);

        // Further plans cause no requests for some seconds.
        Assert.False(await IsRestoredAsync("replicas: 2"));
        time.Advance(TimeSpan.FromSeconds(5));
        Assert.True(await IsRestoredAsync("replicas: 2"));

        async Task<bool> IsRestoredAsync(string status)
        {
            string path = $"/api/v1/namespaces/shop/{plural}/edge-gateway";
            _objects.TryRemove(path, out _);
            scene.Add<V1Deployment>("Deployment", "shop/edge-gateway", $"status: {{{status}}}");
            await writer.ApplyAsync(scene.Plan, default);
            return _objects.ContainsKey(path);
        }
    }

    private async Task RespondAsync(HttpContext context)
    {
        string path = context.Request.Path.Value!;
        if (context.Request.Method == HttpMethods.Patch)
        {
            using var body = new StreamReader(context.Request.Body);
            _objects[path] = await body.ReadToEndAsync();
        }

        context.Response.StatusCode = _objects.TryGetValue(path, out string? found) ? 200 : 404;
        await context.Response.WriteAsync(found ?? "not found");
    }
}
