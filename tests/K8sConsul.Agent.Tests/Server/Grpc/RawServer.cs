using System.Net;
using System.Net.Security;
using Grpc.Core;
using K8sConsul.Grpc.Net;
using K8sConsul.Timing;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace K8sConsul.Grpc.Tests;

/// <summary>An HTTP/2 server whose answers are made by hand, so that it can break every rule above HTTP.</summary>
internal sealed class RawServer : IHttpApplication<IFeatureCollection>, IDisposable
{
    private readonly KestrelServer _server;
    private readonly Func<IFeatureCollection, Task> _answer;
    private ListenOptions? _bound;

    private RawServer(Func<IFeatureCollection, Task> answer, Func<SslServerAuthenticationOptions>? tls)
    {
        _answer = answer;
        KestrelServerOptions options = new();
        options.Listen(IPAddress.Loopback, 0, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            if (tls is not null)
            {
                listen.Use(new TlsConnections(tls, TimeSpan.FromSeconds(30), TimeProvider.System, NullLogger<TlsConnections>.Instance).Guard);
            }

            _bound = listen;
        });
        _server = new KestrelServer(
            Options.Create(options), new SocketTransportFactory(Options.Create(new SocketTransportOptions()), NullLoggerFactory.Instance), NullLoggerFactory.Instance);
    }

    public int Port => _bound!.IPEndPoint!.Port;

    public static async Task<RawServer> StartAsync(Func<IFeatureCollection, Task> answer, Func<SslServerAuthenticationOptions>? tls = null)
    {
        RawServer server = new(answer, tls);
        await server._server.StartAsync(server, TestContext.Current.CancellationToken);
        return server;
    }

    /// <summary>Answers one empty message and the status OK.</summary>
    public static async Task AnswerWellAsync(IFeatureCollection features)
    {
        features.GetRequiredFeature<IHttpResponseFeature>().Headers.ContentType = "application/grpc";
        await features.GetRequiredFeature<IHttpResponseBodyFeature>().Writer.WriteAsync(new byte[5]);
        features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers["grpc-status"] = "0";
    }

    public IFeatureCollection CreateContext(IFeatureCollection contextFeatures) => contextFeatures;

    public Task ProcessRequestAsync(IFeatureCollection context) => _answer(context);

    public void DisposeContext(IFeatureCollection context, Exception? exception)
    {
    }

    public void Dispose() => _server.Dispose();
}

/// <summary>A call of some method, with nothing in it.</summary>
internal static class SomeCall
{
    private static readonly Marshaller<byte[]> Bytes = Marshallers.Create(static bytes => bytes, static bytes => bytes);
    private static readonly Method<byte[], byte[]> Method = new(MethodType.Unary, "test.Some", "Call", Bytes, Bytes);

    public static async Task<byte[]> AnswerAsync(
        int port, GrpcConnection? connection = null, TimeSpan? timeout = null, TimeProvider? time = null, CancellationToken stop = default)
    {
        time ??= StoppedClock.Instance;
        using global::Grpc.Net.Client.GrpcChannel channel = (connection ?? new GrpcConnection()).Open("127.0.0.1", port, time);
        return await GrpcDeadline.CallAsync(
            token => channel.CreateCallInvoker().AsyncUnaryCall(Method, host: null, new CallOptions(cancellationToken: token), []),
            timeout,
            time,
            stop);
    }

    /// <summary>What a health check would show.</summary>
    public static async Task<string> FailureAsync(
        int port, GrpcConnection? connection = null, TimeSpan? timeout = null, TimeProvider? time = null)
    {
        RpcException failure = await Assert.ThrowsAsync<RpcException>(() => AnswerAsync(port, connection, timeout, time));
        return GrpcFailure.Text(failure.Status);
    }
}
