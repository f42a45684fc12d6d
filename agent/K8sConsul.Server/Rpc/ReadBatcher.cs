using Grpc.Core;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Rpc;

/// <summary>
/// Sends <see cref="ReadBatches"/> to one server. No read waits for a timer: it is sent at once, or together with the others that arrive
/// while earlier batches are under way. It is always sent after it has arrived, so it sees every write that came before. Thread-safe.
/// </summary>
/// <param name="send">Makes the call, with a time limit or without.</param>
internal sealed class ReadBatcher(Func<ApiCalls, TimeSpan?, Task<ApiReplies>> send, TimeProvider time)
{
    /// <summary>With two, the server works on one batch while this agent handles the other. Full batches do not count.</summary>
    private const int InFlightMax = 2;

    /// <summary>After a read has come back unanswered, the next ones are likely to be large or slow too.</summary>
    private static readonly TimeSpan UnansweredPause = TimeSpan.FromSeconds(1);

    /// <summary>A server of a release before 2.1 takes no batches. After this time it may have been upgraded.</summary>
    private static readonly TimeSpan UnsupportedPause = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private List<PendingRead> _queued = [];
    private int _inFlight;
    private long _pausedAt;
    private TimeSpan _pause;

    /// <param name="timeout">The longest time for the response; null for no limit.</param>
    /// <returns>Null if the caller must send the call on its own.</returns>
    /// <exception cref="RpcException">The server could not be reached, broke off, or took too long.</exception>
    public Task<ApiReply?> ReadAsync(ApiCall call, TimeSpan? timeout)
    {
        var read = new PendingRead(call, timeout);
        List<PendingRead>? batch;
        lock (_gate)
        {
            if (_pause > TimeSpan.Zero && time.GetElapsedTime(_pausedAt) < _pause)
            {
                return Task.FromResult<ApiReply?>(null);
            }

            _queued.Add(read);
            batch = TakeBatch();
        }

        if (batch is not null)
        {
            // Its outcome, also a failure, goes to the tasks of its reads.
            _ = SendAsync(batch);
        }

        return read.Task;
    }

    private List<PendingRead>? TakeBatch()
    {
        if (_queued.Count == 0 || (_inFlight >= InFlightMax && _queued.Count < ReadBatches.CallsMax))
        {
            return null;
        }

        _inFlight++;
        return TakeQueued();
    }

    private List<PendingRead> TakeQueued()
    {
        List<PendingRead> queued = _queued;
        _queued = [];
        return queued;
    }

    private async Task SendAsync(List<PendingRead> batch)
    {
        try
        {
            await ExchangeAsync(batch).ConfigureAwait(false);
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.Unimplemented)
        {
            Pause(UnsupportedPause);
        }
        catch (Exception failure)
        {
            // The queued reads fail too. They would otherwise wait for this server a second time before they try another.
            lock (_gate)
            {
                batch.AddRange(TakeQueued());
            }

            batch.ForEach(read => read.Failure = failure);
        }

        List<PendingRead>? next;
        lock (_gate)
        {
            _inFlight--;
            next = TakeBatch();
        }

        if (next is not null)
        {
            _ = SendAsync(next);
        }

        // This thread has nothing else to do, so it continues one of the reads itself.
        for (int i = 1; i < batch.Count; i++)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static read => read.Finish(), batch[i], preferLocal: false);
        }

        batch[0].Finish();
    }

    private async Task ExchangeAsync(List<PendingRead> batch)
    {
        var calls = new ApiCalls();
        calls.Calls.AddRange(batch.Select(static read => read.Call));
        ApiReplies answer = await send(calls, batch[0].Timeout).ConfigureAwait(false);
        if (answer.Replies.Count != batch.Count)
        {
            throw new RpcException(new Status(StatusCode.Internal, $"{batch.Count} reads got {answer.Replies.Count} responses"));
        }

        if (answer.Replies.Any(static reply => reply.Status == ReadBatches.NotAnswered))
        {
            Pause(UnansweredPause);
        }

        foreach ((PendingRead read, ApiReply reply) in batch.Zip(answer.Replies))
        {
            read.Reply = reply.Status == ReadBatches.NotAnswered ? null : reply;
        }
    }

    private void Pause(TimeSpan duration)
    {
        lock (_gate)
        {
            _pausedAt = time.GetTimestamp();
            _pause = duration;
        }
    }

    private sealed class PendingRead(ApiCall call, TimeSpan? timeout) : TaskCompletionSource<ApiReply?>
    {
        public ApiCall Call => call;

        public TimeSpan? Timeout => timeout;

        public ApiReply? Reply { get; set; }

        public Exception? Failure { get; set; }

        /// <summary>Runs the code that waits for the read, on this thread.</summary>
        public void Finish()
        {
            if (Failure is null)
            {
                SetResult(Reply);
            }
            else
            {
                SetException(Failure);
            }
        }
    }
}
