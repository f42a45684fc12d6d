using System.Collections.Concurrent;
using System.Net;
using k8s;
using K8sConsul.Controllers.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Operator.Tests.GatewayApi;

/// <summary>Stands for Kubernetes. It stores the body of each PATCH, and returns it for a GET of its path, and in lists.</summary>
internal sealed class ObjectServer : IAsyncDisposable
{
    private readonly WebApplication _server;

    private ObjectServer()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _server = builder.Build();
        _server.Run(RespondAsync);
    }

    /// <summary>By path.</summary>
    public ConcurrentDictionary<string, string> Objects { get; } = new(StringComparer.Ordinal);

    /// <summary>By path: the status with which each request fails.</summary>
    public ConcurrentDictionary<string, HttpStatusCode> Failures { get; } = new(StringComparer.Ordinal);

    /// <summary>Such as "GET /version".</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    public string Address => _server.Urls.Single();

    public KubeApi Api { get; private set; } = null!;

    public static async Task<ObjectServer> StartAsync(TimeProvider? cacheTime = null)
    {
        var started = new ObjectServer();
        await started._server.StartAsync();
        started.Api = new KubeApi(
            new KubernetesClientConfiguration { Host = started.Address }, "test", cacheTime ?? TimeProvider.System, cacheTime is not null);
        return started;
    }

    public async ValueTask DisposeAsync()
    {
        Api.Dispose();
        await _server.DisposeAsync();
    }

    private async Task RespondAsync(HttpContext context)
    {
        string path = context.Request.Path.Value!;
        Requests.Enqueue($"{context.Request.Method} {path}");
        if (Failures.TryGetValue(path, out HttpStatusCode failure))
        {
            context.Response.StatusCode = (int)failure;
            return;
        }

        if (context.Request.Method == HttpMethods.Patch)
        {
            using var body = new StreamReader(context.Request.Body);
            Objects[path] = await body.ReadToEndAsync();
        }

        if (context.Request.Query.ContainsKey("limit"))
        {
            IEnumerable<string> items =
                Objects.Where(one => one.Key.StartsWith(path + "/", StringComparison.Ordinal)).Select(one => one.Value);
            await context.Response.WriteAsync($$"""{"metadata": {}, "items": [{{string.Join(',', items)}}]}""");
            return;
        }

        context.Response.StatusCode = Objects.TryGetValue(path, out string? found) ? 200 : 404;
        await context.Response.WriteAsync(found ?? "not found");
    }
}
