using Google.Protobuf;
using Grpc.Core;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.RpcServer;

namespace K8sConsul.Server.Tests.Rpc;

/// <summary>The call's token is not cancelled, as in the moment after Kestrel has failed a read for a reset stream.</summary>
public sealed class RpcFailureTests
{
    private readonly CollectingLogger<RpcFailures> _log = new();
    private IOException _readFailure = new("The client reset the request stream.");

    [Fact]
    public async Task A_failed_read_of_the_requests_is_the_callers_doing_and_is_not_logged()
    {
        Assert.Equal(StatusCode.Cancelled, await StatusOfAsync(static requests => requests.MoveNext(CancellationToken.None)));
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task Another_error_of_the_same_type_is_logged()
    {
        Assert.Equal(StatusCode.Unknown, await StatusOfAsync(static _ => throw new IOException("the disk is full")));
        Assert.Contains("rpc handler failed", Assert.Single(_log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_malformed_message_is_logged()
    {
        _readFailure = Assert.Throws<InvalidProtocolBufferException>(static () => ApiCalls.Parser.ParseFrom([0xff]));

        Assert.Equal(StatusCode.Unknown, await StatusOfAsync(static requests => requests.MoveNext(CancellationToken.None)));
        Assert.Single(_log.Lines);
    }

    private async Task<StatusCode> StatusOfAsync(Func<IAsyncStreamReader<string>, Task> handler)
    {
        Task call = new RpcFailures(CancellationToken.None, _log).DuplexStreamingServerHandler<string, string>(
            new FailingStream(_readFailure), responseStream: null!, new Context(), (requests, _, _) => handler(requests));
        return (await Assert.ThrowsAsync<RpcException>(() => call)).StatusCode;
    }

    private sealed class FailingStream(IOException failure) : IAsyncStreamReader<string>
    {
        public string Current => string.Empty;

        public Task<bool> MoveNext(CancellationToken cancellationToken) => Task.FromException<bool>(failure);
    }

    private sealed class Context : ServerCallContext
    {
        protected override string MethodCore => "method";

        protected override CancellationToken CancellationTokenCore => CancellationToken.None;

        protected override string HostCore => throw new NotSupportedException();

        protected override string PeerCore => throw new NotSupportedException();

        protected override DateTime DeadlineCore => throw new NotSupportedException();

        protected override Metadata RequestHeadersCore => throw new NotSupportedException();

        protected override Metadata ResponseTrailersCore => throw new NotSupportedException();

        protected override AuthContext AuthContextCore => throw new NotSupportedException();

        protected override Status StatusCore { get; set; }

        protected override WriteOptions? WriteOptionsCore { get; set; }

        protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
            throw new NotSupportedException();

        protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => throw new NotSupportedException();
    }
}
