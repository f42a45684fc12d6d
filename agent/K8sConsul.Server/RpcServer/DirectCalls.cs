using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using K8sConsul.Grpc;
using K8sConsul.Grpc.Net;
using K8sConsul.Timing;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;

namespace K8sConsul.Server.RpcServer;

/// <summary>
/// Serves the connections that carry a direct call (<see cref="DirectStream"/>). The call goes through the same pipeline as one over
/// HTTP/2, with the connection's certificate, so it is authorized in the same way.
/// </summary>
/// <param name="stopping">Cancelled when the port closes.</param>
internal sealed partial class DirectCalls(
    IHttpApplication<HttpContext> application, RpcHostOptions options, ILogger<DirectCalls> logger, CancellationToken stopping)
{
    /// <summary>For a caller to take the trailers.</summary>
    private static readonly TimeSpan _endTimeout = TimeSpan.FromSeconds(2);

    private int _open;

    public ConnectionDelegate Guard(ConnectionDelegate next) => async connection =>
    {
        if (!await TryServeAsync(connection).ConfigureAwait(false))
        {
            await next(connection).ConfigureAwait(false);
        }
    };

    /// <returns>False if the connection has another protocol. Nothing was consumed then.</returns>
    private async Task<bool> TryServeAsync(ConnectionContext connection)
    {
        try
        {
            TimeSpan timeout = options.HandshakeTimeout > TimeSpan.Zero ? options.HandshakeTimeout : Timeout.InfiniteTimeSpan;
            using var handshake = new Deadline(timeout, options.Time, stopping);
            byte? first = await FirstByte.PeekAsync(connection, handshake.Token).ConfigureAwait(false);
            if (first != DirectStream.Preface.Span[0])
            {
                return first is null;
            }

            try
            {
                // A caller whose connection is closed without the preface uses HTTP/2.
                if (Interlocked.Increment(ref _open) <= options.DirectCallsMax)
                {
                    await ServeAsync(connection, handshake.Token).ConfigureAwait(false);
                }
            }
            finally
            {
                Interlocked.Decrement(ref _open);
            }
        }
        catch (Exception failure) when (failure is IOException or SocketException or OperationCanceledException)
        {
            LogClosed(connection.RemoteEndPoint, failure.Message);
        }

        return true;
    }

    private async Task ServeAsync(ConnectionContext connection, CancellationToken handshake)
    {
        TcpKeepAlive.Enable(connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket);
        await using var call = new Call(connection);
        await call.Stream.ReadPrefaceAsync(handshake).ConfigureAwait(false);
        await call.Stream.WritePrefaceAsync(handshake).ConfigureAwait(false);
        List<(string Name, string Value)> headers = await call.Stream.ReadHeadersAsync(handshake).ConfigureAwait(false);

        HttpContext context = application.CreateContext(call.FeaturesFor(headers));
        await application.ProcessRequestAsync(context).ConfigureAwait(false);
        application.DisposeContext(context, exception: null);
        if (call.StatusCode != StatusCodes.Status200OK && !call.HasStarted)
        {
            // There is no place for an HTTP status. The pipeline sets one only if the request is not a call of a gRPC service here.
            call.Headers.ContentType = "application/grpc";
            call.Headers.GrpcStatus = StatusCode.Unimplemented.ToString("D");
        }

        using var end = new CancellationTokenSource(_endTimeout, options.Time);
        await context.Response.BodyWriter.FlushAsync(end.Token).ConfigureAwait(false);
        await call.Stream.WriteTrailersAsync(FieldsOf(call.Trailers), end.Token).ConfigureAwait(false);
    }

    private static IEnumerable<(string Name, string Value)> FieldsOf(IHeaderDictionary headers) =>
        headers.Select(static header => (header.Key, header.Value.ToString()));

    [LoggerMessage(1148, LogLevel.Debug, "closed a direct call: from={From} error={Error}")]
    private partial void LogClosed(EndPoint? from, string error);

    /// <summary>A direct call in the form that ASP.NET Core expects of a server.</summary>
    private sealed class Call : HttpResponseFeature, IHttpResponseTrailersFeature, IHttpRequestLifetimeFeature, IAsyncDisposable
    {
        private readonly ConnectionContext _connection;

        /// <summary>
        /// Kestrel reports a closed connection only after the read has failed. Until then, that failure would count as the handler's own.
        /// </summary>
        private readonly CancellationTokenSource _aborted;

        public Call(ConnectionContext connection)
        {
            _connection = connection;
            _aborted = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed);
            RequestAborted = _aborted.Token;
            Stream = new DirectStream(connection.Transport.Input, connection.Transport.Output, () => FieldsOf(Headers))
            {
                OnBroken = _aborted.Cancel,
            };
        }

        public DirectStream Stream { get; }

        public override bool HasStarted => Stream.HasWrittenHeaders;

        public IHeaderDictionary Trailers { get; set; } = new HeaderDictionary();

        public CancellationToken RequestAborted { get; set; }

        public void Abort() => _connection.Abort();

        public ValueTask DisposeAsync()
        {
            _aborted.Dispose();
            return Stream.DisposeAsync();
        }

        public FeatureCollection FeaturesFor(List<(string Name, string Value)> headers)
        {
            if (headers is not [(DirectStream.PathHeader, ['/', ..] path), ..])
            {
                throw new IOException("the call does not name its method");
            }

            var request = new HttpRequestFeature { Protocol = HttpProtocol.Http2, Method = HttpMethods.Post, Path = path, Body = Stream };
            foreach ((string name, string value) in headers.Skip(1))
            {
                request.Headers[name] = StringValues.Concat(request.Headers[name], value);
            }

            var caller = (IPEndPoint)_connection.RemoteEndPoint!;
            var features = new FeatureCollection(_connection.Features);
            features.Set<IHttpRequestFeature>(request);
            features.Set<IHttpConnectionFeature>(new HttpConnectionFeature { RemoteIpAddress = caller.Address, RemotePort = caller.Port });
            features.Set<IHttpRequestLifetimeFeature>(this);
            features.Set<IHttpResponseFeature>(this);
            features.Set<IHttpResponseTrailersFeature>(this);
            features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(Stream));
            return features;
        }
    }
}
