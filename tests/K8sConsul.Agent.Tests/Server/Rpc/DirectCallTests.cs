using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using K8sConsul.Grpc;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.RpcServer;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Timing;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Tests.Rpc;

/// <summary>A direct call behaves like one over HTTP/2, which replaces it when the server accepts no direct call.</summary>
public sealed class DirectCallTests : IDisposable
{
    private readonly RpcPool _pool = new(StoppedClock.Instance);
    private readonly Echo _echo = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _pool.Dispose();

    [Theory]
    [InlineData(1, "direct")]
    [InlineData(0, "http2")]
    public async Task Headers_messages_and_the_end_arrive(int directCallsMax, string transport)
    {
        await using RpcHost host = await StartAsync(directCallsMax);
        using AsyncDuplexStreamingCall<ApiCalls, ApiReplies> call = Open(host, new Metadata { { "greeting", "a: b" } });
        foreach (int length in new[] { 0, 1, 65_533, 3_000_000 })
        {
            byte[] body = new byte[length];
            new Random(length).NextBytes(body);
            Assert.Equal(ByteString.CopyFrom(body), await ExchangeAsync(call, ByteString.CopyFrom(body)));
        }

        await call.RequestStream.CompleteAsync();
        Assert.False(await call.ResponseStream.MoveNext(Token).InTimeAsync());
        Assert.Equal([(transport, "a: b")], _echo.Calls);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task The_status_of_a_failure_arrives_before_and_after_the_first_response(int responses)
    {
        await using RpcHost host = await StartAsync();
        using AsyncDuplexStreamingCall<ApiCalls, ApiReplies> call = Open(host);
        for (int i = 0; i < responses; i++)
        {
            await ExchangeAsync(call, ByteString.Empty);
        }

        await call.RequestStream.WriteAsync(new ApiCalls(), Token);
        RpcException failure = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Token).InTimeAsync());
        Assert.Equal((StatusCode.InvalidArgument, "empty\nbatch"), (failure.StatusCode, failure.Status.Detail));
    }

    [Fact]
    public async Task A_caller_that_goes_away_cancels_the_handler_and_causes_no_error_in_the_log()
    {
        using var loggers = new Loggers();
        await using RpcHost host = await RpcHost.StartAsync(FakePeers.Options, _echo, loggers, Token);

        // The end of the data and Kestrel's notice of the closed connection arrive in either order.
        for (int i = 0; i < 20; i++)
        {
            using (AsyncDuplexStreamingCall<ApiCalls, ApiReplies> call = Open(host))
            {
                await ExchangeAsync(call, ByteString.Empty);
            }

            Assert.True(await _echo.WasCancelledAtEnd.Reader.ReadAsync(Token).AsTask().InTimeAsync());
        }

        Assert.DoesNotContain(loggers.Log.Lines, static line => line.Contains("[Error]", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_call_with_too_many_headers_is_closed()
    {
        await using RpcHost host = await StartAsync();
        var headers = new Metadata();
        for (int i = 0; i < 100; i++)
        {
            headers.Add(FormattableString.Invariant($"h{i}"), "x");
        }

        using AsyncDuplexStreamingCall<ApiCalls, ApiReplies> call = Open(host, headers);
        await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Token).InTimeAsync());
        Assert.Empty(_echo.Calls);
    }

    [Fact]
    public async Task A_server_that_stops_ends_the_call_as_unavailable()
    {
        await using RpcHost host = await StartAsync();
        using AsyncDuplexStreamingCall<ApiCalls, ApiReplies> call = Open(host);
        await ExchangeAsync(call, ByteString.Empty);
        await host.DisposeAsync();
        RpcException failure = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Token).InTimeAsync());
        Assert.Equal(StatusCode.Unavailable, failure.StatusCode);
    }

    [Theory]
    [InlineData("")]
    [InlineData("\u0007\0\0")]
    [InlineData("\0\0\u0001x")]
    [InlineData("\u0001\0\0")]
    [InlineData("\u0001\0\u0004junk")]
    [InlineData("\u0001\0\u0008:path: x")]
    [InlineData("\u0001\u007f\u007fshort")]
    public async Task A_malformed_or_unfinished_call_is_closed_and_frees_its_place(string afterPreface)
    {
        var time = new ManualTime();
        RpcHostOptions options = FakePeers.Options with { DirectCallsMax = 1, Time = time };
        await using RpcHost host = await FakePeers.StartAsync(_echo, options);
        using var client = new TcpClient();
        await client.ConnectAsync(host.EndPoint, Token);
        byte[] bytes = [.. DirectStream.Preface.Span, .. afterPreface.Select(static character => (byte)character)];
        await client.GetStream().WriteAsync(bytes, Token);

        // The server arms its timeout before it responds to the preface.
        await client.GetStream().ReadExactlyAsync(new byte[DirectStream.Preface.Length], Token).InTimeAsync();
        time.Advance(options.HandshakeTimeout);
        await client.GetStream().CopyToAsync(Stream.Null, Token).InTimeAsync();

        using AsyncDuplexStreamingCall<ApiCalls, ApiReplies> call = Open(host);
        await ExchangeAsync(call, ByteString.Empty);
        Assert.Equal([("direct", null)], _echo.Calls);
    }

    [Fact]
    public async Task A_stream_that_is_cut_anywhere_before_its_end_fails()
    {
        var wire = new Pipe();
        await using var writer = new DirectStream(wire.Reader, wire.Writer, static () => [("a", "b")]);
        await writer.WriteAsync("message"u8.ToArray(), Token);
        await writer.WriteTrailersAsync([("c", "d")], Token);
        byte[] bytes = (await wire.Reader.ReadAsync(Token)).Buffer.ToArray();

        Assert.Equal("message", await ReadAsync(bytes));
        for (int length = 0; length < bytes.Length; length++)
        {
            await Assert.ThrowsAsync<IOException>(() => ReadAsync(bytes[..length]));
        }

        static async Task<string> ReadAsync(byte[] sent)
        {
            await using var stream = new DirectStream(PipeReader.Create(new MemoryStream(sent)), new Pipe().Writer, static () => []);
            Assert.Equal([("a", "b")], await stream.ReadHeadersAsync(Token));
            using var text = new StreamReader(stream);
            return await text.ReadToEndAsync(Token);
        }
    }

    private static async Task<ByteString> ExchangeAsync(AsyncDuplexStreamingCall<ApiCalls, ApiReplies> call, ByteString body)
    {
        await call.RequestStream.WriteAsync(new ApiCalls { Calls = { new ApiCall { Body = body } } }, Token).InTimeAsync();
        Assert.True(await call.ResponseStream.MoveNext(Token).InTimeAsync());
        return call.ResponseStream.Current.Replies[0].Body;
    }

    private Task<RpcHost> StartAsync(int directCallsMax = 1) =>
        FakePeers.StartAsync(_echo, FakePeers.Options with { DirectCallsMax = directCallsMax });

    private AsyncDuplexStreamingCall<ApiCalls, ApiReplies> Open(RpcHost host, Metadata? headers = null) =>
        _pool.Client(host.EndPoint.ToString()).StreamedReads(headers, cancellationToken: Token);

    private sealed class Loggers : ILoggerFactory
    {
        public CollectingLogger<RpcHost> Log { get; } = new();

        public ILogger CreateLogger(string categoryName) => Log;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose() => Log.Lines.Clear();
    }

    private sealed class Echo : Internal.InternalBase
    {
        public ConcurrentQueue<(string Transport, string? Greeting)> Calls { get; } = new();

        public Channel<bool> WasCancelledAtEnd { get; } = Channel.CreateUnbounded<bool>();

        public override async Task StreamedReads(
            IAsyncStreamReader<ApiCalls> requestStream, IServerStreamWriter<ApiReplies> responseStream, ServerCallContext context)
        {
            bool isHttp2 = context.GetHttpContext().Features.Get<IHttpResetFeature>() is not null;
            Calls.Enqueue((isHttp2 ? "http2" : "direct", context.RequestHeaders.GetValue("greeting")));
            try
            {
                await foreach (ApiCalls batch in requestStream.ReadAllAsync(context.CancellationToken))
                {
                    ApiCall call = batch.Calls.FirstOrDefault()
                        ?? throw new RpcException(new Status(StatusCode.InvalidArgument, "empty\nbatch"));
                    var replies = new ApiReplies { Replies = { new ApiReply { Body = call.Body } } };
                    await responseStream.WriteAsync(replies, context.CancellationToken);
                }
            }
            finally
            {
                WasCancelledAtEnd.Writer.TryWrite(context.CancellationToken.IsCancellationRequested);
            }
        }
    }
}
