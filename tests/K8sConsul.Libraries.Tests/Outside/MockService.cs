using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Outside.Tests;

/// <summary>An HTTP server that records its requests and gives the responses of a script. The last response is repeated.</summary>
internal sealed class MockService : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly Reply[] _script;

    private MockService(WebApplication app, Reply[] script)
    {
        _app = app;
        _script = script;
    }

    public string Address => _app.Urls.Single();

    public ConcurrentQueue<Seen> Requests { get; } = new();

    public static Task<MockService> StartAsync(params Reply[] script) => StartAtAsync("http://127.0.0.1:0", script);

    public static async Task<MockService> StartAtAsync(string url, params Reply[] script)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls(url);
        var service = new MockService(builder.Build(), script);
        service._app.Run(service.RespondAsync);
        await service._app.StartAsync();
        return service;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task RespondAsync(HttpContext context)
    {
        using var reader = new StreamReader(context.Request.Body);
        string body = await reader.ReadToEndAsync(context.RequestAborted);
        var headers = context.Request.Headers.ToDictionary(
            static header => header.Key, static header => header.Value.ToString(), StringComparer.OrdinalIgnoreCase);
        Reply reply = _script[Math.Min(Requests.Count, _script.Length - 1)];
        string line = $"{context.Request.Method} {context.Request.Path}{context.Request.QueryString}";
        Requests.Enqueue(new Seen(line, headers, body, context.Connection.Id));
        context.Response.StatusCode = reply.Status;
        context.Response.Headers.Location = reply.Location;
        context.Response.Headers.RetryAfter = reply.RetryAfter;
        await context.Response.WriteAsync(reply.Body, context.RequestAborted);
    }

    internal sealed record Reply(int Status, string Body = "", string? Location = null, string? RetryAfter = null);

    internal sealed record Seen(string Line, IReadOnlyDictionary<string, string> Headers, string Body, string Connection);
}
