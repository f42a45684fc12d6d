using System.Net;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using K8sConsul.Api.Memory;
using K8sConsul.Raft;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.RpcServer;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Support;

/// <summary>RPC ports whose servers do one thing.</summary>
internal static class FakePeers
{
    public static IPEndPoint AnyPort => new(IPAddress.Loopback, 0);

    /// <summary>For any port. The clock stands still, so that a slow machine causes no timeout.</summary>
    public static RpcHostOptions Options => new()
    {
        EndPoint = AnyPort,
        Time = StoppedClock.Instance,
        Memory = MemoryBudget.OfProcess(StoppedClock.Instance),
    };

    public static Task<RpcHost> StartAsync(Internal.InternalBase service, IPEndPoint? at = null) =>
        StartAsync(service, Options with { EndPoint = at ?? AnyPort });

    public static Task<RpcHost> StartAsync(Internal.InternalBase service, RpcHostOptions options) =>
        RpcHost.StartAsync(options, service, NullLoggerFactory.Instance, TestContext.Current.CancellationToken);

    private static RaftMessage Decode(ReadOnlyMemory<byte> bytes)
    {
        Assert.True(RaftMessageCodec.TryDecode(bytes, out RaftMessage? message, out string? problem), problem);
        return message;
    }

    /// <summary>Answers what has no effect.</summary>
    public sealed class Healthy : Internal.InternalBase
    {
        public override Task<StatsReply> Stats(StatsRequest request, ServerCallContext context) => Task.FromResult(new StatsReply());

        public override Task RaftBatches(
            IAsyncStreamReader<RaftBatch> requestStream, IServerStreamWriter<RaftAccepted> responseStream, ServerCallContext context) =>
            responseStream.WriteAsync(new RaftAccepted(), context.CancellationToken);
    }

    /// <summary>Takes calls and breaks off each of them.</summary>
    public sealed class BreaksOff(Action onCall) : Internal.InternalBase
    {
        public override Task<ApiReply> Call(ApiCall request, ServerCallContext context)
        {
            onCall();
            throw new RpcException(new Status(StatusCode.Unavailable, "broken off"));
        }
    }

    /// <summary>Writes down the Raft messages that it gets.</summary>
    public sealed class Listener(ChannelWriter<RaftMessage> heard, bool readsLeaderCommit = true) : Internal.InternalBase
    {
        public override async Task RaftBatches(IAsyncStreamReader<RaftBatch> requestStream, IServerStreamWriter<RaftAccepted> responseStream, ServerCallContext context)
        {
            await responseStream.WriteAsync(new RaftAccepted { ReadsLeaderCommit = readsLeaderCommit });
            await foreach (RaftBatch batch in requestStream.ReadAllAsync(context.CancellationToken))
            {
                foreach (ByteString message in batch.Messages)
                {
                    heard.TryWrite(Decode(message.Memory));
                }
            }
        }
    }

    /// <summary>The same, of a release that does not know <c>RaftBatches</c>.</summary>
    public sealed class OldListener(ChannelWriter<RaftMessage> heard) : Internal.InternalBase
    {
        public override async Task Raft(IAsyncStreamReader<byte[]> requestStream, IServerStreamWriter<byte[]> responseStream, ServerCallContext context)
        {
            await foreach (byte[] message in requestStream.ReadAllAsync(context.CancellationToken))
            {
                heard.TryWrite(Decode(message));
            }
        }
    }
}
