using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Raft;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Rpc;

/// <summary>An open stream of Raft messages to one peer. One sender at a time.</summary>
internal abstract class RaftStream : IDisposable
{
    /// <summary>
    /// Asks the peer to take batches, and sends single messages when it is of a release that does not know them. What it can do is asked again
    /// for the next stream: it may have been upgraded in between.
    /// </summary>
    /// <exception cref="RpcException">The peer cannot be reached, or refuses.</exception>
    public static async Task<RaftStream> OpenAsync(
        Internal.InternalClient client, ServerId self, Func<SenderHistory> history, CancellationToken stop)
    {
        var headers = new Metadata { { InternalService.PeerIdKey, self.ToString() } };
        AsyncDuplexStreamingCall<RaftBatch, RaftAccepted> batches = client.RaftBatches(headers, cancellationToken: stop);
        try
        {
            return await batches.ResponseStream.MoveNext(stop).ConfigureAwait(false)
                ? new BatchStream(batches, batches.ResponseStream.Current.ReadsLeaderCommit, history)
                : throw new RpcException(new Status(StatusCode.Unavailable, "the peer has ended the stream"));
        }
        catch (RpcException refused) when (refused.StatusCode == StatusCode.Unimplemented)
        {
            batches.Dispose();
            return new SingleStream(client.Raft(headers, stop));
        }
        catch
        {
            batches.Dispose();
            throw;
        }
    }

    /// <summary>Sends what waits in the queue; something does.</summary>
    public abstract Task SendAsync(ChannelReader<RaftMessage> queue, CancellationToken stop);

    /// <summary>Says that no more will come; the peer ends the stream when it has read everything.</summary>
    public abstract Task CompleteAsync();

    /// <summary>Waits until the peer has ended the stream: it says nothing else.</summary>
    public abstract Task EndedAsync(CancellationToken stop);

    public abstract void Dispose();

    private abstract class CallStream<TRequest, TResponse>(AsyncDuplexStreamingCall<TRequest, TResponse> call, bool readsLeaderCommit)
        : RaftStream
    {
        /// <summary>Room for messages that are being sent.</summary>
        protected PooledBuffer Buffer { get; } = new(4096);

        public override Task CompleteAsync() => call.RequestStream.CompleteAsync();

        public override Task EndedAsync(CancellationToken stop) => call.ResponseStream.MoveNext(stop);

        public override void Dispose()
        {
            call.Dispose();
            Buffer.Dispose();
        }

        /// <summary>Appends a message to the buffer, without the fields that the peer's release cannot decode.</summary>
        protected void Encode(RaftMessage message)
        {
            if (message is Heartbeat heartbeat && !readsLeaderCommit)
            {
                message = heartbeat with { LeaderCommit = null };
            }

            RaftMessageCodec.Encode(message, Buffer);
        }

        protected Task WriteAsync(TRequest request, CancellationToken stop) => call.RequestStream.WriteAsync(request, stop);
    }

    private sealed class BatchStream(
        AsyncDuplexStreamingCall<RaftBatch, RaftAccepted> call, bool readsLeaderCommit, Func<SenderHistory> history)
        : CallStream<RaftBatch, RaftAccepted>(call, readsLeaderCommit)
    {
        /// <summary>Upper bound of what protobuf adds to each message.</summary>
        private const int FieldBytesMax = 8;

        private readonly List<Range> _messages = [];

        public override async Task SendAsync(ChannelReader<RaftMessage> queue, CancellationToken stop)
        {
            for (RaftBatch batch = Take(queue); batch.Messages.Count > 0; batch = Take(queue))
            {
                batch.History = history();
                await WriteAsync(batch, stop).ConfigureAwait(false);
            }
        }

        /// <summary>The batch refers to the buffer: it is valid until the next one is taken.</summary>
        private RaftBatch Take(ChannelReader<RaftMessage> queue)
        {
            Buffer.Clear();
            _messages.Clear();
            while (Buffer.Length + (_messages.Count * FieldBytesMax) < InternalService.RaftBatchBytes && queue.TryRead(out RaftMessage? message))
            {
                int start = Buffer.Length;
                Encode(message);
                _messages.Add(start..Buffer.Length);
            }

            var batch = new RaftBatch();
            foreach (Range message in _messages)
            {
                batch.Messages.Add(UnsafeByteOperations.UnsafeWrap(Buffer.Memory[message]));
            }

            return batch;
        }
    }

    private sealed class SingleStream(AsyncDuplexStreamingCall<byte[], byte[]> call)
        : CallStream<byte[], byte[]>(call, readsLeaderCommit: false)
    {
        public override async Task SendAsync(ChannelReader<RaftMessage> queue, CancellationToken stop)
        {
            while (queue.TryRead(out RaftMessage? message))
            {
                Buffer.Clear();
                Encode(message);
                await WriteAsync(Buffer.Span.ToArray(), stop).ConfigureAwait(false);
            }
        }
    }
}
