using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace K8sConsul.Grpc.Tests;

/// <summary>Failures have the words of grpc-go, which Consul's users see as the output of health checks.</summary>
public sealed class FailureTests
{
    [Theory]
    [InlineData("9", "no, thanks", "rpc error: code = FailedPrecondition desc = no, thanks")]
    [InlineData("2", "50%25 %C3%BCnder", "rpc error: code = Unknown desc = 50% ünder")]
    [InlineData("1", "", "rpc error: code = Canceled desc = ")]
    [InlineData("77", "odd", "rpc error: code = Code(77) desc = odd")]
    public async Task A_peers_refusal_keeps_its_words(string code, string message, string text)
    {
        using RawServer server = await RawServer.StartAsync(features =>
        {
            IHttpResponseFeature response = features.GetRequiredFeature<IHttpResponseFeature>();
            response.Headers.ContentType = "application/grpc";
            response.Headers["grpc-status"] = code;
            response.Headers["grpc-message"] = message;
            return Task.CompletedTask;
        });
        Assert.Equal(text, await SomeCall.FailureAsync(server.Port));
    }

    [Theory]
    [InlineData(404, "text/plain", "rpc error: code = Unimplemented desc = Not Found: HTTP status code 404; transport: received the unexpected content-type \"text/plain\"")]
    [InlineData(503, "application/grpc", "rpc error: code = Unavailable desc = Service Unavailable: HTTP status code 503; transport: received the unexpected content-type \"application/grpc\"")]
    [InlineData(200, "application/grpcx", "rpc error: code = Unknown desc = OK: HTTP status code 200; transport: received the unexpected content-type \"application/grpcx\"")]
    [InlineData(200, "", "rpc error: code = Unknown desc = OK: HTTP status code 200; transport: missing content-type field")]
    public async Task An_answer_that_is_not_gRPC_is_named_as_such(int status, string contentType, string text)
    {
        using RawServer server = await RawServer.StartAsync(features =>
        {
            IHttpResponseFeature response = features.GetRequiredFeature<IHttpResponseFeature>();
            response.StatusCode = status;
            if (contentType.Length > 0)
            {
                response.Headers.ContentType = contentType;
            }

            return Task.CompletedTask;
        });
        Assert.Equal(text, await SomeCall.FailureAsync(server.Port));
    }

    [Theory]
    [InlineData(0x7, "rpc error: code = Unavailable desc = stream terminated by RST_STREAM with error code: REFUSED_STREAM")]
    [InlineData(0x8, "rpc error: code = Canceled desc = stream terminated by RST_STREAM with error code: CANCEL")]
    [InlineData(0xb, "rpc error: code = ResourceExhausted desc = stream terminated by RST_STREAM with error code: ENHANCE_YOUR_CALM")]
    [InlineData(0x2, "rpc error: code = Internal desc = stream terminated by RST_STREAM with error code: INTERNAL_ERROR")]
    public async Task A_reset_stream_has_the_status_of_the_specification(int errorCode, string text)
    {
        using RawServer server = await RawServer.StartAsync(async features =>
        {
            features.GetRequiredFeature<IHttpResponseFeature>().Headers.ContentType = "application/grpc";
            await features.GetRequiredFeature<IHttpResponseBodyFeature>().StartAsync();
            features.GetRequiredFeature<IHttpResetFeature>().Reset(errorCode);
        });
        Assert.Equal(text, await SomeCall.FailureAsync(server.Port));
    }

    [Fact]
    public async Task Nobody_listening_reads_as_in_Go_and_nothing_was_sent()
    {
        using Socket unused = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        unused.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        int port = ((IPEndPoint)unused.LocalEndPoint!).Port;
        RpcException failure = await Assert.ThrowsAsync<RpcException>(() => SomeCall.AnswerAsync(port));
        Assert.Equal(
            $"rpc error: code = Unavailable desc = connection error: desc = \"transport: Error while dialing dial tcp 127.0.0.1:{port}: connect: connection refused\"",
            GrpcFailure.Text(failure.Status));
        Assert.True(GrpcFailure.WasNotSent(failure));
    }

    [Fact]
    public async Task A_connection_that_breaks_is_unavailable_and_the_call_may_have_been_done()
    {
        using RawServer server = await RawServer.StartAsync(features =>
        {
            features.GetRequiredFeature<Microsoft.AspNetCore.Connections.Features.IConnectionLifetimeFeature>().Abort();
            return Task.Delay(Timeout.Infinite, features.GetRequiredFeature<IHttpRequestLifetimeFeature>().RequestAborted);
        });
        RpcException failure = await Assert.ThrowsAsync<RpcException>(() => SomeCall.AnswerAsync(server.Port));
        Assert.Equal("rpc error: code = Unavailable desc = connection closed", GrpcFailure.Text(failure.Status));
        Assert.False(GrpcFailure.WasNotSent(failure));
    }

    [Fact]
    public async Task A_passed_deadline_is_a_status_and_the_callers_cancellation_is_not()
    {
        TaskCompletionSource entered = new();
        using RawServer server = await RawServer.StartAsync(features =>
        {
            entered.TrySetResult();
            return Task.Delay(Timeout.Infinite, features.GetRequiredFeature<IHttpRequestLifetimeFeature>().RequestAborted);
        });
        var time = new ManualTime();
        Task<string> late = SomeCall.FailureAsync(server.Port, timeout: TimeSpan.FromHours(1), time: time);
        await entered.Task.InTimeAsync();
        time.Advance(TimeSpan.FromHours(1));
        Assert.Equal("rpc error: code = DeadlineExceeded desc = context deadline exceeded", await late.InTimeAsync());

        entered = new TaskCompletionSource();
        using CancellationTokenSource stop = new();
        Task<byte[]> call = SomeCall.AnswerAsync(server.Port, stop: stop.Token);
        await entered.Task.WaitAsync(Eventually.Timeout);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call.WaitAsync(Eventually.Timeout));
    }

    [Fact]
    public async Task A_handshake_that_hangs_fails_after_the_connect_timeout()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var time = new ManualTime();
        var connection = new GrpcConnection { Tls = static () => new(), ConnectTimeout = TimeSpan.FromHours(1) };
        Task<string> failure = SomeCall.FailureAsync(((IPEndPoint)silent.LocalEndpoint).Port, connection, time: time);
        using Socket accepted = await silent.AcceptSocketAsync().InTimeAsync();

        time.Advance(connection.ConnectTimeout);

        Assert.Equal(
            "rpc error: code = Unavailable desc = connection error: desc = \"transport: Error while dialing: i/o timeout\"",
            await failure.InTimeAsync());
    }

    [Theory]
    [InlineData(1.5, "1500m")]
    [InlineData(200_000, "200000S")]
    public async Task An_announced_timeout_reaches_the_peer(double seconds, string expected)
    {
        string? received = null;
        using RawServer server = await RawServer.StartAsync(features =>
        {
            received = features.GetRequiredFeature<IHttpRequestFeature>().Headers.GrpcTimeout;
            return Task.CompletedTask;
        });

        await SomeCall.FailureAsync(server.Port, new GrpcConnection { AnnouncedTimeout = TimeSpan.FromSeconds(seconds) }).InTimeAsync();

        Assert.Equal(expected, received);
    }

    [Fact]
    public async Task A_message_above_the_limit_is_refused()
    {
        using RawServer server = await RawServer.StartAsync(async features =>
        {
            features.GetRequiredFeature<IHttpResponseFeature>().Headers.ContentType = "application/grpc";
            await features.GetRequiredFeature<IHttpResponseBodyFeature>().Writer.WriteAsync(new byte[] { 0, 0, 0, 3, 233 });
        });
        string text = await SomeCall.FailureAsync(server.Port, new GrpcConnection { MessageBytesMax = 1000 });
        Assert.StartsWith("rpc error: code = ResourceExhausted desc = ", text, StringComparison.Ordinal);
    }
}
