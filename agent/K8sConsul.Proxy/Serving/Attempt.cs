using System.Net;
using System.Runtime.CompilerServices;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Serving;

/// <summary>Forwards a request to one callee, and its response back. The two directions never wait for each other.</summary>
internal sealed partial class Attempt(Exchange exchange, HttpStream callee, RetryPolicy retry)
{
    /// <summary>How often in all a request is sent to peers that refuse it unseen.</summary>
    private const int SendsMax = 8;

    /// <summary>A caller that closes its sending half and still waits does so right after its request.</summary>
    private static readonly TimeSpan _halfCloseDelayMax = TimeSpan.FromMilliseconds(100);

    private readonly HttpStream _caller = exchange.Caller;
    private readonly MessageHead _request = exchange.Request;
    private Outcome? _outcome;
    private bool _hasSentHead;

    /// <summary>Nothing more goes to the callee: the request is complete, or it never will be.</summary>
    private bool _hasRequestEnded;
    private long? _requestEndedAt;

    /// <summary>The last turn found no more of the request's body.</summary>
    private bool _waitsForBody;

    /// <summary>Nothing was sent, because this HTTP/2 peer does not take the upgrade. It may take it over HTTP/1.1.</summary>
    private bool _needsHttp1;

    /// <summary>The exchange's owner has been told that nobody waits for the response.</summary>
    private bool _isAbandoned;

    /// <summary>The caller has waited for the response, and then left.</summary>
    private bool _hasCallerGivenUp;

    /// <summary>Sends a request to a peer. If the peer refuses it unseen, it is sent again on another connection.</summary>
    /// <param name="retry">Says which responses are discarded in favor of another attempt.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public static async ValueTask<Outcome> SendAsync(
        Exchange exchange, ConnectionPool pool, EndPoint? peer, VersionChoice choice, RetryPolicy retry)
    {
        exchange.Peer = peer;
        exchange.Attempts++;
        if (exchange.Request.Upgrade is not null && choice == VersionChoice.ByPeer)
        {
            choice = VersionChoice.Http1;
        }

        while (true)
        {
            HttpStream callee;
            try
            {
                exchange.IsConnecting = true;
                callee = pool.TryOpen(choice, exchange.Signal) ?? await OpenAsync(exchange, pool, choice);
                exchange.IsConnecting = false;
            }
            catch (ConnectException failure)
            {
                Outcome failed = Unprocessed(exchange, LocalReply.Of(failure));
                return failure.BlamesPeer ? failed : failed with { Result = null };
            }
            catch (InterruptedException interrupted)
            {
                if (GivesUp(interrupted.Reply))
                {
                    exchange.Owner?.NoteAbandoned(exchange);
                }

                return Interrupted(interrupted.Reply);
            }

            var attempt = new Attempt(exchange, callee, retry);
            try
            {
                exchange.HasPassedHalfClose = false;
                while (attempt.Step())
                {
                    await exchange.Signal.WaitAsync();
                }
            }
            finally
            {
                callee.Close(Http2Error.Cancel);
            }

            if (attempt._needsHttp1)
            {
                choice = VersionChoice.Http1;
                continue;
            }

            Outcome outcome = attempt._outcome!.Value;
            if (outcome.Kind != OutcomeKind.Refused)
            {
                return outcome;
            }

            if (!exchange.Body.CanReplay || ++exchange.Repeats >= SendsMax)
            {
                return Unprocessed(exchange, outcome.Reply!) with { Result = exchange.Body.CanReplay ? CallResult.Failed : null };
            }

            exchange.Metrics?.Retries.Inc();
        }
    }

    private static Task<HttpStream> OpenAsync(Exchange exchange, ConnectionPool pool, VersionChoice choice) =>
        exchange.WaitAsync(cancellationToken => pool.OpenAsync(choice, exchange.Signal, cancellationToken));

    private static Outcome Unprocessed(Exchange exchange, LocalReply reply)
    {
        exchange.Metrics?.ConnectFailures.Inc();
        return new Outcome(OutcomeKind.Unprocessed, reply with { IsUnprocessed = true }, CallResult.Failed);
    }

    /// <summary>Only the timeouts of a request and of an attempt are failures of the callee. A stream may well be idle.</summary>
    private static Outcome Interrupted(LocalReply reply) => reply.Status == LocalReply.Timeout.Status && !reply.IsOwnDecision
        ? new Outcome(OutcomeKind.Failed, reply, CallResult.Failed)
        : Abandoned(reply);

    /// <summary>Whether the wait for the callee ends without a verdict about it.</summary>
    private static bool GivesUp(LocalReply reply) =>
        reply.Status == LocalReply.CallerGone.Status || reply.Flag == ResponseFlag.StreamIdleTimeout;

    private static Outcome Abandoned(LocalReply reply) => new(OutcomeKind.Abandoned, reply, Result: null);

    /// <returns>False if the request must wait.</returns>
    private bool TryStart()
    {
        if (!callee.KnowsLimitFor(_request))
        {
            return false;
        }

        if (_request.Upgrade is not null && !callee.TakesUpgrade(_request))
        {
            _needsHttp1 = true;
            _outcome = new Outcome(OutcomeKind.Refused, LocalReply.Unreachable, Result: null);
            return true;
        }

        if (callee.Obstacle(_request) is { } obstacle)
        {
            _outcome = Abandoned(LocalReply.Invalid(_request.TransferCodings is null ? LocalReply.HeadersTooLarge.Status : 501, obstacle));
            return true;
        }

        if (callee.HasRoomForRequest)
        {
            exchange.Body.Rewind();
            _requestEndedAt = _request.HasBody ? null : exchange.Time.GetTimestamp();
            callee.SendHead(_request);
            _hasSentHead = true;
            _hasRequestEnded = !_request.HasBody;
        }

        return _hasSentHead;
    }

    /// <summary>Moves what can be moved in both directions.</summary>
    /// <returns>False when the attempt has its outcome.</returns>
    private bool Step()
    {
        if (_outcome is null && exchange.Interruption() is { } interruption)
        {
            OnInterruption(interruption);
        }

        if (_outcome is null && !_hasSentHead && !TryStart())
        {
            return true;
        }

        bool hasMoved = _outcome is null && ForwardRequest();
        if (_outcome is not null)
        {
            return false;
        }

        callee.Flush();
        hasMoved |= ForwardResponse();
        if (_outcome is null && exchange.HasResponseEnded && ((_hasRequestEnded && callee.IsSent) || callee.IsSendClosed))
        {
            _outcome = Responded();
        }

        if (_outcome is not null)
        {
            return false;
        }

        _caller.Flush();
        callee.Flush();
        if (hasMoved)
        {
            if (IsProgress())
            {
                exchange.NoteProgress();
            }

            exchange.Signal.Wake();
        }

        return true;
    }

    private Outcome Responded() => new(OutcomeKind.Responded, Reply: null, ResultOf(exchange.Response!.Status, exchange.GrpcStatus));

    /// <returns>Null if the call has counted as abandoned, and its response comes too late or only confirms that.</returns>
    private CallResult? ResultOf(int status, int? grpcStatus) =>
        _isEndedByProxy || _hasCallerGivenUp || (_isAbandoned && status == LocalReply.CallerGone.Status)
            ? null
            : Outcomes.ResultOf(status, grpcStatus);

    private void NoteAbandoned()
    {
        if (!_isAbandoned && _heldResponse is null)
        {
            _isAbandoned = true;
            _hasCallerGivenUp = _requestEndedAt is { } ended && exchange.Time.GetElapsedTime(ended) >= _halfCloseDelayMax;
            exchange.Owner?.NoteAbandoned(exchange);
        }
    }

    private void OnInterruption(LocalReply interruption)
    {
        // The two sides of a gRPC stream take turns as they like, so its silence is not the caller's fault.
        bool isCallerLate = _waitsForCallerToRead || (_waitsForBody && exchange.Response is null && !_request.IsGrpc);
        if (exchange.HasResponseEnded && interruption.Status != LocalReply.Denied.Status)
        {
            _outcome = Responded();
        }
        else if (isCallerLate && interruption.Status == LocalReply.Timeout.Status)
        {
            bool isIdle = interruption.Flag == ResponseFlag.StreamIdleTimeout;
            _outcome = Abandoned(isIdle ? LocalReply.CallerStalled.Because(interruption.Cause!) : interruption);
        }
        else
        {
            if (!isCallerLate && GivesUp(interruption))
            {
                NoteAbandoned();
            }

            _outcome = Interrupted(interruption);
        }
    }

    private bool ForwardRequest()
    {
        bool isUploading = !_hasRequestEnded;
        bool hasMoved = isUploading && ForwardRequestBody();
        if (isUploading && _heldResponse is null)
        {
            exchange.NoteUpload(_waitsForBody, hasMoved);
        }

        exchange.HasSentRequest |= _hasRequestEnded && _outcome is null;
        if (_hasRequestEnded && _outcome is null && !exchange.HasPassedHalfClose && _caller.IsHalfClosed)
        {
            // The application decides whether that means the caller has left, as it does without proxies. One that hangs never does.
            NoteAbandoned();
            exchange.HasPassedHalfClose = callee.TryHalfClose();
        }

        return hasMoved;
    }

    private bool ForwardRequestBody()
    {
        ReplayableBody body = exchange.Body;
        for (int turn = 0; turn < PartsPerTurn; turn++)
        {
            // After the response has begun, a body that the callee does not take is dropped, so the caller gets to read.
            bool isDropped = callee.IsSendClosed;
            if (isDropped && exchange.Response is null)
            {
                _waitsForBody = false;
                return turn > 0;
            }

            BodyState state = body.Peek(out ReadOnlySpan<byte> data);
            if (exchange.IsInterrupted)
            {
                return turn > 0;
            }

            _waitsForBody = state == BodyState.Waiting;
            if (state is BodyState.Ended or BodyState.Broken)
            {
                EndRequest(isComplete: state == BodyState.Ended);
                return true;
            }

            int count = state == BodyState.Data && !isDropped ? callee.SendBody(data) : data.Length;
            if (count == 0)
            {
                return turn > 0;
            }

            body.Consume(data[..count]);
        }

        return true;
    }

    private void EndRequest(bool isComplete)
    {
        _hasRequestEnded = true;
        if (isComplete)
        {
            _requestEndedAt = exchange.Time.GetTimestamp();
            HeaderList? trailers = _caller.Trailers;
            if (trailers is not null)
            {
                exchange.SanitizeTrailers(trailers);
            }

            callee.SendEnd(trailers);
        }
        else if (_caller.IsSendClosed || _caller.Fault is not { } fault)
        {
            OnInterruption(LocalReply.CallerGone);
        }
        else if (fault.Kind != FaultKind.Closed || exchange.Response is null || exchange.HasResponseEnded)
        {
            // Only a client that stops its upload because of the response that it is reading goes on (RFC 9112 §9.5).
            OnInterruption(fault.Kind == FaultKind.Closed ? LocalReply.CallerGone : LocalReply.BadRequest.Because(fault.Cause));
        }
    }
}
