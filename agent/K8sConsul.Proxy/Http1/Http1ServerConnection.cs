using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Http1;

/// <summary>Serves the HTTP/1 requests of an accepted connection, one at a time.</summary>
internal sealed class Http1ServerConnection(AcceptedConnection connection, Wire wire) : Http1Stream(wire.Input, wire.Output)
{
    /// <summary>How long the rest of a body is read and dropped after its response, for clients that send all before they read.</summary>
    private static readonly TimeSpan _discardTimeout = TimeSpan.FromSeconds(30);

    private MessageHead _request = null!;
    private int _searched;

    /// <summary>When the first byte of the incomplete head arrived.</summary>
    private long? _headSince;
    private long? _drainingSince;
    private bool _isBodyWithheld;
    private bool _closes;

    public override bool IsSendClosed
    {
        get
        {
            Input.Fill();
            return Input.Failure is not null || Output.HasFailed || connection.Aborted.IsCancellationRequested;
        }
    }

    public override bool IsHalfClosed => Input is { HasEnded: true, Length: 0 };

    public async Task RunAsync()
    {
        connection.EstimateLoad = EstimateLoad;
        long idleSince = wire.Time.GetTimestamp();
        bool isFirst = true;
        while (!_closes && !IsSendClosed)
        {
            // The responses to pipelined requests must not pile up for a client that does not read.
            HttpSyntaxException? refusal = null;
            bool hasRoom = Output.HasRoom;
            if (hasRoom && TryReadRequest(out refusal))
            {
                await connection.HandleAsync(this, _request, wire.Signal, refusal);

                // Also before a close, because unread input would turn it into a reset.
                if (HasSentEnd && !Body.HasEnded)
                {
                    _closes |= !await TryDiscardBodyAsync();
                }

                // An idle connection would keep its target, which may be as large as a head.
                _request = null!;
                idleSince = wire.Time.GetTimestamp();
                isFirst = false;
                wire.Signal.Wake();
            }
            else if ((hasRoom && IsOver(isFirst)) || wire.Alarm.HasPassed(idleSince, connection.Policy.IdleTimeout(isFirst)))
            {
                break;
            }

            await wire.Signal.WaitAsync();
        }

        await wire.CloseAsync(connection.Aborted);
    }

    public override string? Obstacle(MessageHead head) =>
        head.TransferCodings is not null && _request.Version == MessageVersion.Http10 ? "HTTP/1.0 has no transfer codings" : null;

    public override void Consume(int count)
    {
        _isBodyWithheld = false;
        base.Consume(count);
    }

    public override void SendHead(MessageHead head)
    {
        if (head.IsInterim)
        {
            _isBodyWithheld &= head.Status != 100;
            if (_request.Version == MessageVersion.Http11)
            {
                Http1Writer.WriteResponse(Scratch, head, _request, closes: false);
                SendScratch();
            }

            return;
        }

        // A client that was never told to continue may or may not send its body, so the start of its next request is unknown.
        Framing framing = Http1Writer.FramingOf(head, _request);
        _closes |= !_request.KeepsAlive || framing == Framing.UntilClose || _isBodyWithheld || Fault is not null
            || connection.Draining.IsCancellationRequested;
        Http1Writer.WriteResponse(Scratch, head, _request, _closes);
        SendScratch();
        BeginSending(framing, head);
        if (head.Status == 101)
        {
            Body.Start(Framing.UntilClose);
        }

        CompleteIfLast();
    }

    public override void SendEnd(HeaderList? trailers)
    {
        base.SendEnd(trailers);
        CompleteIfLast();
    }

    public override void Close(Http2Error code)
    {
        _closes |= !HasSentEnd;
        Output.Flush();
        if (!HasSentEnd && IsSendingUntilClose)
        {
            connection.Abort();
        }
    }

    /// <summary>It runs on another thread than the loop, so it reads single values that may be out of date.</summary>
    private ConnectionLoad EstimateLoad()
    {
        MessageHead? request = _request;
        int unread = Math.Max(0, Input.Length);
        bool isBusy = request is not null && !HasSentEnd;
        bool isStalled = Output.Length > 0 || (isBusy && unread >= InputBuffer.ReadAheadBytes);

        // The arrays for a head grow by doubling.
        long headBytes = 2L * (unread + (request?.Headers.Bytes ?? 0));
        return new ConnectionLoad(isBusy ? 1 : 0, headBytes + (isStalled ? ConnectionLoad.StalledBodyBytes : 0));
    }

    private void CompleteIfLast()
    {
        if (_closes && HasSentEnd)
        {
            Output.Complete();
        }
    }

    /// <summary>The first request of a connection may have been sent before the drain began, so it is awaited.</summary>
    private bool IsOver(bool isFirst) =>
        Input.HasEnded || (Input.Length == 0 && !isFirst && connection.Draining.IsCancellationRequested && IsDrainNoticeOver());

    /// <summary>
    /// A request that crosses the close would be lost, and not every client repeats it. So a busy client may get the time to send another
    /// one, whose response tells it to close.
    /// </summary>
    private bool IsDrainNoticeOver()
    {
        _drainingSince ??= wire.Time.GetTimestamp();
        return wire.Alarm.HasPassed(_drainingSince.Value, connection.Policy.IdleDrainNotice);
    }

    /// <param name="refusal">Set if the request is invalid. The connection closes after the response.</param>
    private bool TryReadRequest(out HttpSyntaxException? refusal)
    {
        refusal = null;
        try
        {
            if (ReadHead() is not { } request)
            {
                return false;
            }

            _request = request;
        }
        catch (HttpSyntaxException failure)
        {
            _request = new MessageHead(new HeaderList(0));
            refusal = failure;
        }

        _headSince = null;
        _isBodyWithheld = _request.ExpectsContinue;
        Body.Start(_request);
        BeginExchange();
        return true;
    }

    private MessageHead? ReadHead()
    {
        // Some clients send an empty line after a body (RFC 9112 §2.2).
        if (_searched == 0 && Input.Length > 0)
        {
            Input.Consume(Input.Length - Input.Data.TrimStart("\r\n"u8).Length);
        }

        if (Input.Length == 0)
        {
            if (!Input.IsReading)
            {
                wire.Signal.Wake();
            }

            return null;
        }

        do
        {
            if (Http1Parser.FindEnd(Input.Data, HeadLimits.Request, ref _searched) is > 0 and int length)
            {
                MessageHead request = Http1Parser.ParseRequest(Input.Data[..length]);
                Input.Consume(length);
                return request;
            }
        }
        while (Input.FillMore());

        Http1Parser.CheckRequestStart(Input.Data);
        _headSince ??= wire.Time.GetTimestamp();
        return wire.Alarm.HasPassed(_headSince.Value, ServerTimeouts.Head)
            ? throw new HttpSyntaxException("the request's headers did not arrive in time", 408)
            : null;
    }

    private async Task<bool> TryDiscardBodyAsync()
    {
        long since = wire.Time.GetTimestamp();
        while (!IsSendClosed && !wire.Alarm.HasPassed(since, _discardTimeout))
        {
            BodyState state = Peek(out ReadOnlySpan<byte> data);
            if (state is BodyState.Ended or BodyState.Broken)
            {
                return state == BodyState.Ended;
            }

            if (state == BodyState.Data)
            {
                Consume(data.Length);
                wire.Signal.Wake();
            }

            await wire.Signal.WaitAsync();
        }

        return false;
    }
}
