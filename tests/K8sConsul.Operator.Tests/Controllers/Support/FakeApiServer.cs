using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using k8s;
using k8s.Authentication;
using K8sConsul.Controllers.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Controllers.Tests.Support;

/// <summary>How a client fares with the server.</summary>
internal enum Fault
{
    None,

    /// <summary>Requests are refused before they have an effect.</summary>
    Refused,

    /// <summary>Writes have their effect, and the answer says that they failed.</summary>
    AnswerLost,
}

/// <summary>An API server on the loopback interface that serves an <see cref="ObjectStore"/>.</summary>
internal sealed class FakeApiServer : IAsyncDisposable
{
    private readonly WebApplication _server;
    private HeldAnswer? _held;

    private FakeApiServer(WebApplication server) => _server = server;

    public ObjectStore Store { get; } = new();

    /// <summary>By the name that a client was connected with.</summary>
    public ConcurrentDictionary<string, Fault> Faults { get; } = new(StringComparer.Ordinal);

    public static async Task<FakeApiServer> StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var server = new FakeApiServer(builder.Build());
        server._server.Run(server.AnswerAsync);
        await server._server.StartAsync();
        return server;
    }

    /// <param name="tokens">Asked before each request. Null: no credentials.</param>
    public KubeApi Connect(string name, ITokenProvider? tokens = null) => new(
        new KubernetesClientConfiguration { Host = _server.Urls.Single(), Namespace = TestServices.Namespace, TokenProvider = tokens },
        name,
        TimeProvider.System);

    /// <summary>Does what the next request of a method wants, and keeps the answer back.</summary>
    public HeldAnswer HoldNext(string method) => _held = new HeldAnswer(method);

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task AnswerAsync(HttpContext context)
    {
        HttpRequest request = context.Request;
        HttpResponse response = context.Response;
        string path = request.Path.Value!.TrimStart('/');
        Fault fault = Faults.GetValueOrDefault(request.Headers.UserAgent.ToString());
        if (fault == Fault.Refused)
        {
            response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            response.Headers.RetryAfter = "7";
            return;
        }

        if (request.Query.ContainsKey("watch"))
        {
            long after = long.Parse(request.Query["resourceVersion"].ToString(), CultureInfo.InvariantCulture);
            await response.Body.FlushAsync(context.RequestAborted);
            await foreach (string line in Store.WatchAsync(path, after, context.RequestAborted))
            {
                await response.WriteAsync(line + "\n", context.RequestAborted);
            }

            return;
        }

        using var body = new StreamReader(request.Body);
        (response.StatusCode, string answer) = Store.Handle(request.Method, path, await body.ReadToEndAsync(context.RequestAborted));
        if (_held is { } held && held.Method == request.Method && Interlocked.CompareExchange(ref _held, null, held) == held)
        {
            held.Reached.SetResult();
            await held.Released.Task.WaitAsync(context.RequestAborted);
        }

        if (fault == Fault.AnswerLost && request.Method != HttpMethods.Get)
        {
            (response.StatusCode, answer) = (StatusCodes.Status500InternalServerError, "");
        }

        await response.WriteAsync(answer, context.RequestAborted);
    }
}

/// <summary>A request whose effect is there while its client still waits.</summary>
internal sealed class HeldAnswer(string method)
{
    public string Method { get; } = method;

    public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
