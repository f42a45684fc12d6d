using Grpc.Core;
using K8sConsul.Grpc;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Rpc;

/// <summary>
/// Sends <see cref="ReadBatches"/> to one server. While they are frequent, a call stays open for them, which saves most of the cost of a
/// read. It carries one batch at a time; a batch that finds it busy or closed gets a call of its own. Thread-safe.
/// </summary>
/// <param name="client">Returns the current client for the server.</param>
internal sealed class ReadStream(Func<Internal.InternalClient> client, TimeProvider time)
{
    /// <summary>A batch that follows another within this time opens the stream. Rare reads are not worth a connection.</summary>
    private static readonly TimeSpan _frequentInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan _idleMax = TimeSpan.FromSeconds(30);

    /// <summary>A server responds to a batch almost at once. This is as long as the PINGs of HTTP/2 wait for one that hangs.</summary>
    private static readonly TimeSpan _responseTimeout = TimeSpan.FromSeconds(20);

    /// <summary>After a later failure the batch is not repeated, so that its reads do not wait twice for the same server.</summary>
    private static readonly TimeSpan _repeatWithin = TimeSpan.FromSeconds(1);

    /// <summary>After a failure. A server of release 2.1 lacks the method, and may have been upgraded by then.</summary>
    private static readonly TimeSpan _failurePause = TimeSpan.FromSeconds(30);

    /// <summary>1 while a batch owns the fields below.</summary>
    private int _isBusy;
    private OpenCall? _call;
    private long? _lastBatchAt;
    private long? _failedAt;

    /// <param name="timeout">The longest time for the response; null for no limit.</param>
    /// <exception cref="RpcException">The server could not be reached, broke off, or took too long.</exception>
    public async Task<ApiReplies> SendAsync(ApiCalls batch, TimeSpan? timeout)
    {
        if (Interlocked.Exchange(ref _isBusy, 1) == 0)
        {
            try
            {
                if (await TryExchangeAsync(batch, timeout < _responseTimeout ? timeout.Value : _responseTimeout).ConfigureAwait(false)
                    is { } replies)
                {
                    return replies;
                }
            }
            finally
            {
                Volatile.Write(ref _isBusy, 0);
            }
        }

        return await CallAsync(batch, timeout).ConfigureAwait(false);
    }

    private Task<ApiReplies> CallAsync(ApiCalls batch, TimeSpan? timeout) =>
        GrpcDeadline.CallAsync(token => client().BatchedReadsAsync(batch, cancellationToken: token), timeout, time, CancellationToken.None);

    /// <returns>Null if the batch needs a call of its own. Reads have no effect, so it may have been sent already.</returns>
    private async ValueTask<ApiReplies?> TryExchangeAsync(ApiCalls batch, TimeSpan timeout)
    {
        long started = time.GetTimestamp();
        if (CallFor(started) is not { } call)
        {
            return null;
        }

        try
        {
            return await call.ExchangeAsync(batch, timeout).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // Whatever failed, a response may still arrive on this call, and the next batch must not get it.
            bool hasTimedOut = call.IsClosed;
            call.Dispose();
            _failedAt = time.GetTimestamp();
            TimeSpan elapsed = time.GetElapsedTime(started);
            if (elapsed < _repeatWithin && elapsed < timeout / 2)
            {
                return null;
            }

            throw new RpcException(failure switch
            {
                _ when hasTimedOut => GrpcFailure.DeadlineExceeded(),
                RpcException refused => GrpcFailure.StatusOf(refused),
                _ => new Status(StatusCode.Unavailable, "connection closed", failure),
            });
        }
    }

    private OpenCall? CallFor(long now)
    {
        bool isFrequent = _lastBatchAt is { } last && time.GetElapsedTime(last, now) < _frequentInterval;
        bool isPaused = _failedAt is { } failed && time.GetElapsedTime(failed, now) < _failurePause;
        _lastBatchAt = now;

        // A reload that turns TLS on replaces the client, and reads must not go on in plain text.
        Internal.InternalClient current = client();
        if (_call is not null && (_call.IsClosed || _call.Client != current))
        {
            _call.Dispose();
            _call = null;
        }

        if (_call is null && isFrequent && !isPaused)
        {
            _call = new OpenCall(current, time);
        }

        return _call;
    }

    /// <summary>A call that closes itself when a response takes too long, or when it has been idle.</summary>
    private sealed class OpenCall : IDisposable
    {
        private readonly AsyncDuplexStreamingCall<ApiCalls, ApiReplies> _call;
        private readonly ITimer _timer;
        private volatile bool _isClosed;

        public OpenCall(Internal.InternalClient client, TimeProvider time)
        {
            Client = client;
            _call = client.StreamedReads(cancellationToken: CancellationToken.None);
            _timer = time.CreateTimer(_ => Dispose(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public Internal.InternalClient Client { get; }

        public bool IsClosed => _isClosed;

        public async ValueTask<ApiReplies> ExchangeAsync(ApiCalls batch, TimeSpan timeout)
        {
            _timer.Change(timeout, Timeout.InfiniteTimeSpan);
            await _call.RequestStream.WriteAsync(batch, CancellationToken.None).ConfigureAwait(false);
            if (!await _call.ResponseStream.MoveNext(CancellationToken.None).ConfigureAwait(false))
            {
                throw new RpcException(new Status(StatusCode.Unavailable, "the server has ended the stream"));
            }

            _timer.Change(_idleMax, Timeout.InfiniteTimeSpan);
            return _call.ResponseStream.Current;
        }

        public void Dispose()
        {
            _isClosed = true;
            _timer.Dispose();
            _call.Dispose();
        }
    }
}
