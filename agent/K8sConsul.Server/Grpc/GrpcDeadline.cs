using Grpc.Core;
using K8sConsul.Timing;

namespace K8sConsul.Grpc;

/// <summary>
/// The deadline of a call, on the caller's clock. The one of Grpc.Net.Client always uses the system's. When it passes, the call is
/// cancelled, which resets its stream and so cancels the peer's handler.
/// </summary>
public readonly struct GrpcDeadline : IDisposable
{
    private readonly Deadline? _deadline;
    private readonly TimeSpan? _timeout;
    private readonly TimeProvider _time;
    private readonly long _started;
    private readonly CancellationToken _caller;

    /// <param name="timeout">Null for no limit. If it is not positive, the deadline has passed.</param>
    public GrpcDeadline(TimeSpan? timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        _timeout = timeout;
        _time = time;
        _caller = cancellationToken;
        if (timeout is { } limit)
        {
            _started = time.GetTimestamp();
            _deadline = new Deadline(limit > TimeSpan.Zero ? limit : TimeSpan.Zero, time, cancellationToken);
        }
    }

    /// <summary>The token for the call.</summary>
    public CancellationToken Token => _deadline?.Token ?? _caller;

    /// <summary>A peer that knows the timeout may reset the stream before a late timer fires.</summary>
    private bool HasPassed => _deadline is not null && (Token.IsCancellationRequested || _time.GetElapsedTime(_started) >= _timeout);

    /// <summary>Makes a unary call, and waits for its response.</summary>
    /// <param name="call">Starts the call with the token that it is given.</param>
    /// <param name="timeout">Null for no limit.</param>
    /// <exception cref="RpcException">The call failed or took too long; see <see cref="GrpcFailure.StatusOf"/>.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    public static async Task<T> CallAsync<T>(
        Func<CancellationToken, AsyncUnaryCall<T>> call, TimeSpan? timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        using var deadline = new GrpcDeadline(timeout, time, cancellationToken);
        try
        {
            return await call(deadline.Token).ResponseAsync.ConfigureAwait(false);
        }
        catch (RpcException failure)
        {
            throw deadline.FailureOf(failure);
        }
    }

    /// <summary>What to throw for a failed call: <c>DeadlineExceeded</c>, or else as <see cref="GrpcFailure.Of"/> says.</summary>
    public Exception FailureOf(RpcException failure) => HasPassed && !_caller.IsCancellationRequested
        ? new RpcException(GrpcFailure.DeadlineExceeded())
        : GrpcFailure.Of(failure, _caller);

    public void Dispose() => _deadline?.Dispose();
}
