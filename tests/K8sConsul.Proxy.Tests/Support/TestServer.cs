using System.Net;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.AspNetCore.WebSockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace K8sConsul.Proxy.Tests.Support;

/// <summary>An HTTP application on loopback.</summary>
internal sealed class TestServer : IHttpApplication<HttpContext>, IAsyncDisposable
{
    private readonly KestrelServer _kestrel;
    private readonly WebSocketMiddleware _pipeline;

    public TestServer(RequestDelegate handle, bool http2, IPAddress? address = null)
    {
        var options = new KestrelServerOptions();

        // A scripted agent gets hundreds of targets in one URL.
        options.Limits.MaxRequestLineSize = 64 * 1024;
        HttpProtocols protocols = http2 ? HttpProtocols.Http2 : HttpProtocols.Http1;
        options.Listen(address ?? IPAddress.Loopback, Port, listen => listen.Protocols = protocols);
        NullLoggerFactory loggers = NullLoggerFactory.Instance;
        _kestrel = new(Options.Create(options), new SocketTransportFactory(Options.Create(new SocketTransportOptions()), loggers), loggers);
        _pipeline = new WebSocketMiddleware(handle, Options.Create(new Microsoft.AspNetCore.Builder.WebSocketOptions()), loggers);
    }

    public int Port { get; } = Ports.Take();

    /// <summary>Responds with its name, and the method, raw target and body of the request.</summary>
    public static RequestDelegate Echo(string name) => async context =>
    {
        using var body = new StreamReader(context.Request.Body);
        string target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        string text = $"{name} {context.Request.Method} {target} {await body.ReadToEndAsync(context.RequestAborted)}".TrimEnd();
        context.Response.ContentLength = text.Length;
        await context.Response.WriteAsync(text, context.RequestAborted);
    };

    public Task StartAsync() => _kestrel.StartAsync(this, CancellationToken.None);

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public Task ProcessRequestAsync(HttpContext context) => _pipeline.Invoke(context);

    public void DisposeContext(HttpContext context, Exception? exception)
    {
    }

    public ValueTask DisposeAsync() => new(_kestrel.StopAsync(new CancellationToken(canceled: true)));
}
