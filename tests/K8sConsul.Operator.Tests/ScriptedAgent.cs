using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using K8sConsul.Contracts.Client;
using K8sConsul.Outcomes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Operator.Tests;

/// <summary>An HTTP server that keeps the report of every PUT, and responds to every GET with the findings of a test.</summary>
internal sealed class ScriptedAgent : IAsyncDisposable
{
    private readonly WebApplication _server;

    private ScriptedAgent(WebApplication server) => _server = server;

    public ConsulClient Client { get; private set; } = null!;

    public int Status { get; set; } = StatusCodes.Status200OK;

    public string Findings { get; set; } = "{}";

    /// <summary>Includes those that were refused.</summary>
    public ConcurrentQueue<PartReport> Reports { get; } = new();

    public static async Task<ScriptedAgent> StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        WebApplication server = builder.Build();
        var agent = new ScriptedAgent(server);
        server.Run(agent.RespondAsync);
        await server.StartAsync(TestContext.Current.CancellationToken);
        agent.Client = ConsulClient.TryCreate(new() { Address = new Uri(server.Urls.Single()).Authority }, out _)!;
        return agent;
    }

    public ValueTask DisposeAsync()
    {
        Client.Dispose();
        return _server.DisposeAsync();
    }

    private async Task RespondAsync(HttpContext context)
    {
        context.Response.StatusCode = Status;
        if (HttpMethods.IsGet(context.Request.Method))
        {
            await context.Response.WriteAsync(Findings, context.RequestAborted);
            return;
        }

        PartReport? report =
            await JsonSerializer.DeserializeAsync(context.Request.Body, OutcomeJson.Default.PartReport, context.RequestAborted);
        Reports.Enqueue(report!);
    }
}
