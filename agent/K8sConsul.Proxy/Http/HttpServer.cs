using System.Net;
using System.Text;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Abstractions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Yarp.ReverseProxy.Forwarder;

namespace K8sConsul.Proxy.Http;

/// <summary>One Kestrel for all listeners. It owns no socket, so listeners and their protocols can change while it runs.</summary>
internal sealed class HttpServer : IHttpApplication<DefaultHttpContext>, IConnectionListenerFactory, IAsyncDisposable
{
    public const int HeaderKilobytesMax = 96;

    public static readonly TimeSpan IdleTimeout = TimeSpan.FromHours(1);

    private const int StreamWindowBytes = 256 * 1024;

    private readonly ChannelListener _http1 = new();
    private readonly ChannelListener _http2 = new();
    private readonly ProxyRuntime _runtime;
    private readonly ServiceProvider _services;
    private readonly IHttpForwarder _forwarder;
    private readonly KestrelServer _kestrel;
    private readonly Task _started;

    public HttpServer(ProxyRuntime runtime)
    {
        _runtime = runtime;
        _services = new ServiceCollection().AddSingleton(typeof(ILogger<>), typeof(NullLogger<>)).AddHttpForwarder().BuildServiceProvider();
        _forwarder = _services.GetRequiredService<IHttpForwarder>();
        var options = new KestrelServerOptions
        {
            AddServerHeader = false,
            AllowAlternateSchemes = true,

            // Latin-1 maps each byte to one character, so header values pass unchanged.
            RequestHeaderEncodingSelector = static _ => Encoding.Latin1,
            ResponseHeaderEncodingSelector = static _ => Encoding.Latin1,
            Limits =
            {
                KeepAliveTimeout = IdleTimeout,
                MaxRequestBodySize = null,
                MinRequestBodyDataRate = null,
                MinResponseDataRate = null,
                MaxRequestLineSize = HeaderKilobytesMax * 1024,
                MaxRequestHeadersTotalSize = HeaderKilobytesMax * 1024,
                MaxRequestHeaderCount = 256,
                Http2 =
                {
                    MaxStreamsPerConnection = 1024,
                    MaxRequestHeaderFieldSize = HeaderKilobytesMax * 1024,
                    InitialStreamWindowSize = StreamWindowBytes,

                    // Unrelated requests share a connection; a few stalled uploads must not use up its window.
                    InitialConnectionWindowSize = 128 * StreamWindowBytes,
                },
            },
        };
        options.Listen(_http1, static listen => Configure(listen, HttpProtocols.Http1));
        options.Listen(_http2, static listen => Configure(listen, HttpProtocols.Http2));
        _kestrel = new KestrelServer(Options.Create(options), this, NullLoggerFactory.Instance);
        _started = _kestrel.StartAsync(this, CancellationToken.None);
    }

    /// <summary>Serves HTTP/1 or HTTP/2, whichever the client sends, until the connection ends.</summary>
    public async Task ServeAsync(Connection connection)
    {
        await _started;
        await new HttpTransport(connection, _runtime).RunAsync(_http1, _http2);
    }

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new((ChannelListener)endpoint);

    public DefaultHttpContext CreateContext(IFeatureCollection contextFeatures)
    {
        var container = (IHostContextContainer<DefaultHttpContext>)contextFeatures;
        container.HostContext?.Initialize(contextFeatures);
        return container.HostContext ??= new DefaultHttpContext(contextFeatures);
    }

    public async Task ProcessRequestAsync(DefaultHttpContext context)
    {
        var connection = (Connection)context.Features[typeof(Connection)]!;
        connection.HasRequested = true;
        using var exchange = new Exchange(context, connection, _forwarder, _runtime);
        await ((HttpListenerHandler)connection.Listener.Handler).HandleAsync(exchange);
    }

    public void DisposeContext(DefaultHttpContext context, Exception? exception)
    {
        if (exception is not null && !Link.IsFailure(exception) && !context.RequestAborted.IsCancellationRequested)
        {
            _runtime.ReportBug(exception);
        }

        context.Uninitialize();
    }

    public async ValueTask DisposeAsync()
    {
        await _kestrel.StopAsync(CancellationToken.None);
        await _services.DisposeAsync();
    }

    private static void Configure(ListenOptions listen, HttpProtocols protocols)
    {
        listen.Protocols = protocols;
        listen.Use(next => async context =>
        {
            var lifetime = context.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>();

            // Kestrel begins with the input that has arrived, so a request on a connection that is already draining gets its response.
            Task serving = next(context);
            await using CancellationTokenRegistration drain = ((HttpTransport)context).Closing.Register(lifetime.RequestClose);
            await serving;
        });
    }
}
