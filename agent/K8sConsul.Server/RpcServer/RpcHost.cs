using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Grpc.AspNetCore.Server.Model;
using K8sConsul.Go;
using K8sConsul.Grpc.Net;
using K8sConsul.Listening;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.Subscriptions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace K8sConsul.Server.RpcServer;

/// <summary>
/// The RPC port: Grpc.AspNetCore on Kestrel, without the ASP.NET Core host. That host would read its own settings and stop on process
/// signals. The agent must handle signals itself, because a stopping server first transfers its leadership over this port.
/// </summary>
internal sealed class RpcHost : IHttpApplication<HttpContext>, IAsyncDisposable
{
    /// <summary>Three for each node of the largest Kubernetes cluster. The memory budget may allow fewer.</summary>
    private const int ConnectionsMax = 15_000;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly ServiceProvider _services;
    private readonly RequestDelegate _pipeline;
    private readonly KestrelServer _kestrel;

    /// <summary>Cancels open calls at shutdown. Kestrel waits for them when it stops, and some would never end.</summary>
    private readonly CancellationTokenSource _stopping = new();
    private int _stopped;

    private RpcHost(RpcHostOptions options, Internal.InternalBase service, ILoggerFactory loggers)
    {
        _services = Services(service, options.Subscriptions, loggers, _stopping.Token);
        var admission = new ConnectionAdmission(options, options.Time, loggers.CreateLogger<ConnectionAdmission>());
        var application = new ApplicationBuilder(_services);
        application.UseRouting();
        application.Use(new RpcAuthorization(options, loggers.CreateLogger<RpcAuthorization>()).InvokeAsync);
        application.Use(admission.NoteServersAsync);
        application.Use(ConnectionAdmission.RefuseStreamsAsync);
        application.Use(new RpcBodyAdmission(options.Memory).InvokeAsync);
        application.UseEndpoints(endpoints =>
        {
            endpoints.MapGrpcService<Internal.InternalBase>();
            if (options.Subscriptions is not null)
            {
                endpoints.MapGrpcService<SubscriptionService>();
            }
        });
        _pipeline = application.Build();

        KestrelServerOptions kestrel = Limits(options);
        kestrel.Listen(options.EndPoint, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            listen.Use(next => connection =>
            {
                options.OnConnection();
                return next(connection);
            });
            listen.Use(new ConnectionsPerClient(
                options.ConnectionsPerClientMax, "rpc_max_conns_per_client", options.Time, loggers.CreateLogger<RpcHost>()).Guard);
            listen.Use(new SilentConnections(options.HandshakeTimeout, options.Time).Guard);
            listen.Use(admission.Guard);
            listen.Use(new HashiCorpConnections(options.Tls, options.Time, loggers.CreateLogger<HashiCorpConnections>()).Guard);
            if (options.Tls is { } tls)
            {
                listen.Use(new TlsOrPlain(tls, options.HandshakeTimeout, options.Time, loggers.CreateLogger<TlsOrPlain>()).Guard);
            }

            listen.Use(options.Guard);
            listen.Use(new DirectCalls(this, options, loggers.CreateLogger<DirectCalls>(), _stopping.Token).Guard);
            Listening = listen;
        });
        _kestrel = new KestrelServer(Options.Create(kestrel), new KestrelTransport(options.Time, loggers.CreateLogger<RpcHost>()), loggers);
    }

    /// <summary>The bound address; its port is the real one when 0 was asked for.</summary>
    public IPEndPoint EndPoint => Listening!.IPEndPoint!;

    private ListenOptions? Listening { get; set; }

    /// <summary>Starts listening. Calls are served once the task completes.</summary>
    /// <exception cref="TcpListenException">The address cannot be listened on.</exception>
    public static async Task<RpcHost> StartAsync(RpcHostOptions options, Internal.InternalBase service, ILoggerFactory loggers, CancellationToken stop)
    {
        var host = new RpcHost(options, service, loggers);
        try
        {
            await host._kestrel.StartAsync(host, stop).ConfigureAwait(false);
            return host;
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            await host.DisposeAsync().ConfigureAwait(false);
            SocketError error = GoNetError.Find(e) ?? (e.InnerException is AddressInUseException ? SocketError.AddressAlreadyInUse : SocketError.SocketError);
            throw new TcpListenException(options.EndPoint, error, e);
        }
    }

    public HttpContext CreateContext(IFeatureCollection contextFeatures) =>
        new DefaultHttpContext(contextFeatures) { ServiceScopeFactory = _services.GetRequiredService<IServiceScopeFactory>() };

    public async Task ProcessRequestAsync(HttpContext context)
    {
        // With this header, gRPC ends the response from a timer's thread, possibly while the handler is writing it. Callers enforce their
        // own deadlines and then reset the stream, which cancels the handler.
        context.Request.Headers.Remove("grpc-timeout");
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, _stopping.Token);
        context.RequestAborted = ended.Token;
        await _pipeline(context).ConfigureAwait(false);
    }

    public void DisposeContext(HttpContext context, Exception? exception)
    {
        // Nothing to dispose: the features belong to Kestrel, and all services are shared between calls.
    }

    /// <summary>Stops accepting calls, cancels the open ones, and waits for them for at most <see cref="StopTimeout"/>.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _stopped, 1) != 0)
        {
            return;
        }

        await _stopping.CancelAsync().ConfigureAwait(false);
        await _kestrel.StopWithinAsync(StopTimeout).ConfigureAwait(false);
        _kestrel.Dispose();
        await _services.DisposeAsync().ConfigureAwait(false);
        _stopping.Dispose();
    }

    private static ServiceProvider Services(
        Internal.InternalBase service, SubscriptionService? subscriptions, ILoggerFactory loggers, CancellationToken stopping)
    {
        var services = new ServiceCollection();
        services.AddSingleton(loggers);
        services.AddSingleton(typeof(ILogger<>), typeof(Logger<>));
        services.AddSingleton(new DiagnosticListener("K8sConsul.Server.Rpc"));
        services.AddSingleton(service);
        if (subscriptions is not null)
        {
            services.AddSingleton(subscriptions);
        }

        services.AddSingleton(new RpcFailures(stopping, loggers.CreateLogger<RpcFailures>()));
        services.AddSingleton<IServiceMethodProvider<Internal.InternalBase>, RaftMethodProvider>();
        services.AddGrpc(static grpc =>
        {
            grpc.MaxReceiveMessageSize = InternalService.MessageBytesMax;
            grpc.MaxSendMessageSize = InternalService.MessageBytesMax;
            grpc.Interceptors.Add<RpcFailures>();
        });
        return services.BuildServiceProvider();
    }

    private static KestrelServerOptions Limits(RpcHostOptions options)
    {
        KestrelServerOptions kestrel = new() { AddServerHeader = false };
        kestrel.Limits.Http2.MaxStreamsPerConnection = 1000;
        kestrel.Limits.Http2.InitialStreamWindowSize = 1024 * 1024;
        kestrel.Limits.Http2.InitialConnectionWindowSize = 4 * 1024 * 1024;
        kestrel.Limits.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(10);
        kestrel.Limits.Http2.KeepAlivePingTimeout = TimeSpan.FromSeconds(10);
        kestrel.Limits.MaxConcurrentConnections = ConnectionsMax + options.DirectCallsMax;

        // Kestrel's limits on slow and large HTTP requests do not suit streams, whose messages have their own size limit.
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = null;
        return kestrel;
    }

    /// <summary>Adds the one method of the service that its .proto file cannot describe.</summary>
    private sealed class RaftMethodProvider : IServiceMethodProvider<Internal.InternalBase>
    {
        public void OnServiceMethodDiscovery(ServiceMethodProviderContext<Internal.InternalBase> context) => context.AddDuplexStreamingMethod(
            Internal.RaftMethod.Instance, [], static (service, requests, responses, call) => service.Raft(requests, responses, call));
    }
}
