using K8sConsul.Outcomes;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Serving;

// The direction from the callee to the caller.
internal sealed partial class Attempt
{
    /// <summary>How many pieces of a body are moved before the other direction has its turn.</summary>
    private const int PartsPerTurn = 8;

    private const int SmallBodyBytesMax = 8 * 1024;

    /// <summary>How long the head of a small response waits for its body.</summary>
    private static readonly TimeSpan _smallBodyDelay = TimeSpan.FromMilliseconds(20);

    /// <summary>The final head, from its arrival until it is forwarded.</summary>
    private MessageHead? _heldResponse;
    private long? _heldSince;
    private bool _waitsForCallerToRead;
    private long? _unreadSince;

    /// <summary>The callee's proxy has ended the response at its idle timeout, which is no failure of the instance.</summary>
    private bool _isEndedByProxy;

    /// <summary>
    /// Whether the response broke off without a failure of the instance. Our proxies cancel a stream at a deny or an idle timeout. Either
    /// side may end an upgraded connection in any way.
    /// </summary>
    private bool IsEndedOnPurpose =>
        exchange.Response?.Status == 101 || (callee.IsOwnProxy && callee.Fault is { Kind: FaultKind.Reset, Code: Http2Error.Cancel });

    private bool ForwardResponse()
    {
        bool hasMoved = exchange.Response is null && ForwardHead();
        if (_outcome is null && exchange.Response is not null && !exchange.HasResponseEnded)
        {
            hasMoved |= ForwardResponseBody();
        }

        if (_outcome is null && HasUnreadTimeoutPassed())
        {
            _outcome = Abandoned(LocalReply.CallerStalled.Because("the caller does not read the response"));
        }

        return hasMoved;
    }

    private bool HasUnreadTimeoutPassed()
    {
        if (!_waitsForCallerToRead || exchange.BytesSent > 0 || !exchange.Connection.IsFromOutsider)
        {
            _unreadSince = null;
            return false;
        }

        _unreadSince ??= exchange.Time.GetTimestamp();
        return exchange.Alarm.HasPassed(_unreadSince.Value, ServerTimeouts.Unread);
    }

    private bool ForwardHead()
    {
        if (_heldResponse is null)
        {
            // The fault is read first: a head that arrives after an empty answer would otherwise be missed.
            StreamFault? fault = callee.Fault;
            _waitsForCallerToRead = !_caller.HasRoom;
            if (_waitsForCallerToRead)
            {
                return false;
            }

            if (callee.TakeResponse() is not { } head)
            {
                _outcome = fault is null ? null : WithoutResponse(fault);
                return callee.Fault is not null;
            }

            if (exchange.IsInterrupted)
            {
                return false;
            }

            if (head.IsInterim)
            {
                exchange.RespondInterim(head);
                return true;
            }

            exchange.StopResponseHeaderTimeout();
            _outcome = Judge(head);
            _heldResponse = head;
        }

        if (_outcome is not null || MustHold(_heldResponse) || exchange.IsInterrupted)
        {
            return false;
        }

        exchange.Respond(_heldResponse);
        if (_heldResponse.Status == 101)
        {
            // From here on both directions carry the bytes of the new protocol, until each is closed.
            exchange.StopTotalTimeout();
            callee.BeginTunnel(_heldResponse);
            _hasRequestEnded = false;
        }

        return true;
    }

    /// <returns>Null if the response goes to the caller.</returns>
    private Outcome? Judge(MessageHead response)
    {
        if (response.Headers.Remove(LocalReply.UnprocessedHeader) && callee.IsOwnProxy)
        {
            string details = response.Headers.Text(LocalReply.ProxyStatusHeader) is { } status
                ? $": {LocalReply.DetailsOf(status)}"
                : string.Empty;
            string cause = "the proxy cannot reach its application" + details;
            return Unprocessed(exchange, LocalReply.Unreachable with { Cause = cause, CountsAs = CallOutcome.ApplicationError });
        }

        exchange.DenialByCallee = callee.IsOwnProxy && LocalReply.IsDenial(response)
            ? "the destination's proxy has refused it: " + LocalReply.DetailsOf(response.Headers.Text(LocalReply.ProxyStatusHeader)!)
            : null;
        bool wasReset = response.Headers.Remove(LocalReply.ResetHeader) && callee.TakesExtensions;
        _isEndedByProxy = (response.Status == LocalReply.Timeout.Status || !response.HasBody) && IsIdleTimeout(response.Headers);
        if (_isEndedByProxy)
        {
            NoteAbandoned();
        }

        exchange.Owner?.NoteResponse(exchange, response);
        if (retry.Count > 0 && IsRetried(response, wasReset))
        {
            int? grpcStatus = GrpcFields.StatusOf(response.Headers);
            LocalReply reply = LocalReply.Reset.Because(Outcomes.Describe(response.Status, grpcStatus));
            return new Outcome(OutcomeKind.Discarded, reply, ResultOf(response.Status, grpcStatus));
        }

        if (response.Status == 101 && !string.Equals(response.Upgrade, _request.Upgrade, StringComparison.OrdinalIgnoreCase))
        {
            return Invalid("the application switched to another protocol than was offered");
        }

        // An HTTP/2 client would take any 2xx for an open WebSocket.
        if (_request is { Upgrade: not null, Version: MessageVersion.Http2 } && response.Status is >= 200 and < 300)
        {
            return Invalid("the application did not accept the WebSocket");
        }

        return _caller.Obstacle(response) is { } obstacle ? Abandoned(LocalReply.BadResponse.Because(obstacle)) : null;

        static Outcome Invalid(string cause) => new(OutcomeKind.Failed, LocalReply.BadResponse.Because(cause), CallResult.Failed);
    }

    /// <summary>The budget is asked last, because that uses up a retry.</summary>
    private bool IsRetried(MessageHead response, bool wasReset) =>
        exchange.Body.CanReplay
        && !_caller.IsHalfClosed
        && (retry.On(response) || (wasReset && retry.OnReset))
        && exchange.Owner?.TryRetry() != false;

    private bool IsIdleTimeout(HeaderList? fields) => callee.IsOwnProxy && LocalReply.IsIdleTimeout(fields);

    /// <summary>
    /// A new protocol begins only after the request. And many servers write the head and a small body separately: if the head waits a
    /// moment, both leave in one write, and a failure between the two can still be answered or retried.
    /// </summary>
    private bool MustHold(MessageHead response)
    {
        if (response.Status == 101)
        {
            if (!_hasRequestEnded && callee.IsSendClosed)
            {
                _outcome = Blame(OutcomeKind.Failed, LocalReply.Reset.Because("the connection ended during an upgrade"));
            }

            return !_hasRequestEnded;
        }

        if (response is not { Status: 200, HasBody: true, ContentLength: > 0 and < SmallBodyBytesMax } || _request.Method != "GET"
            || callee.Peek(out ReadOnlySpan<byte> data) == BodyState.Ended || data.Length >= response.ContentLength)
        {
            return false;
        }

        if (callee.Fault is { } fault)
        {
            _outcome = WithoutResponse(fault);
            return true;
        }

        _heldSince ??= exchange.Time.GetTimestamp();
        return !exchange.Alarm.HasPassed(_heldSince.Value, _smallBodyDelay);
    }

    private bool ForwardResponseBody()
    {
        for (int turn = 0; turn < PartsPerTurn; turn++)
        {
            BodyState state = callee.Peek(out ReadOnlySpan<byte> data);
            if (exchange.IsInterrupted)
            {
                return turn > 0;
            }

            if (state == BodyState.Ended)
            {
                HeaderList? trailers = callee.Trailers;
                _isEndedByProxy |= trailers is not null && IsIdleTimeout(trailers);
                exchange.EndResponse(trailers);
                return true;
            }

            if (state == BodyState.Broken)
            {
                _outcome = Blame(OutcomeKind.Failed, ReplyTo(callee.Fault!, LocalReply.Truncated));
                return true;
            }

            int count = state == BodyState.Data ? _caller.SendBody(data) : 0;
            _waitsForCallerToRead = state == BodyState.Data && count == 0;
            if (count == 0)
            {
                return turn > 0;
            }

            exchange.BytesSent += count;
            callee.Consume(count);
        }

        return true;
    }

    private Outcome WithoutResponse(StreamFault fault) => fault.Kind == FaultKind.Refused
        ? new Outcome(OutcomeKind.Refused, LocalReply.Unreachable.Because(fault.Cause), Result: null)
        : Blame(OutcomeKind.Reset, ReplyTo(fault, LocalReply.Reset with { CountsAs = ResponsibleFor(fault) }));

    /// <summary>Our proxies end only the stream when their application fails. If the connection is lost, the mesh has failed.</summary>
    private CallOutcome? ResponsibleFor(StreamFault fault) =>
        !callee.IsOwnProxy || fault.Kind == FaultKind.Reset ? CallOutcome.ApplicationError : null;

    /// <summary>An application that was told of a half-close may close its connection, as nginx and Kestrel do.</summary>
    private Outcome Blame(OutcomeKind kind, LocalReply reply) => exchange.HasPassedHalfClose
        ? Abandoned(LocalReply.CallerGone)
        : new Outcome(kind, reply, IsEndedOnPurpose ? null : CallResult.Failed);

    private LocalReply ReplyTo(StreamFault fault, LocalReply whenCut) => fault.Kind switch
    {
        FaultKind.Malformed => LocalReply.BadResponse.Because(fault.Cause),
        FaultKind.TooLarge => LocalReply.ResponseTooLarge.Because(fault.Cause),
        FaultKind.Reset when _request.Version == MessageVersion.Http2 => whenCut with { Cause = fault.Cause, ResetCode = fault.Code },
        _ => whenCut.Because(fault.Cause),
    };
}
