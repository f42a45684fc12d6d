using System.Net.Security;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Http1;

/// <summary>An HTTP/1.1 connection to a callee. It is full duplex, and never repeats a request by itself.</summary>
internal sealed class Http1ClientConnection : Http1Stream
{
    private readonly Link _link;
    private readonly Http1Pool _pool;
    private readonly Owner _owner;
    private MessageHead _request = null!;
    private RequestLineDetector _requestLineInBody;
    private int _searched;

    /// <summary>Where the request begins in the socket's output.</summary>
    private long _requestOffset;
    private bool _hasReceived;
    private bool _hasFinalResponse;
    private bool _isReusable;

    private Http1ClientConnection(PeerLink peer, Http1Pool pool, Owner owner)
        : base(new InputBuffer(peer.Link.Stream, owner), new OutputQueue(peer.Link, owner))
    {
        _link = peer.Link;
        _pool = pool;
        _owner = owner;
        IsOwnProxy = peer.IsOwnProxy;
        TakesExtensions = peer.TakesExtensions;
    }

    public override bool IsOwnProxy { get; }

    public override bool TakesExtensions { get; }

    public override bool IsSendClosed => Output.HasFailed || (HasWholeResponse && IsInputOver);

    /// <summary>Timestamps, which the pool keeps.</summary>
    public long OpenedAt { get; init; }

    /// <inheritdoc cref="OpenedAt"/>
    public long IdleSince { get; set; }

    /// <summary>How long it was idle before the current exchange; null in its first one.</summary>
    public TimeSpan? IdleTime { get; set; }

    /// <summary>How long it may be idle according to the peer's last response; zero if that did not say.</summary>
    public TimeSpan AnnouncedIdleTimeout { get; private set; }

    /// <summary>About how much memory it holds while it is idle. Most of that with TLS is OpenSSL's.</summary>
    public int IdleBytes => (_link.Stream is SslStream ? 64 : 8) * 1024;

    /// <summary>Whether its pool has taken <see cref="IdleBytes"/> from the budget.</summary>
    public bool IsInBudget { get; set; }

    /// <summary>For an idle connection: the peer has closed it, or has sent something unasked. Any thread may ask.</summary>
    public bool IsDisturbed => Input.IsReadComplete;

    /// <summary>The peer has closed or reset the connection.</summary>
    public bool IsInputOver
    {
        get
        {
            Input.Fill();
            return Input.HasEnded;
        }
    }

    private bool HasWholeResponse =>
        _hasFinalResponse && (Body.HasEnded || (Body.Framing == Framing.UntilClose && IsInputOver && !IsSendingUntilClose));

    public static Http1ClientConnection Create(PeerLink peer, Http1Pool pool, long now) => new(peer, pool, new Owner()) { OpenedAt = now };

    /// <summary>Hands the connection to an exchange, or to its pool.</summary>
    /// <returns>False if it cannot carry a request, because input has arrived.</returns>
    public bool TryAssign(IWakeable owner)
    {
        _owner.Current = owner;
        Interlocked.MemoryBarrier();
        Input.Fill();
        return Input is { Length: 0, HasEnded: false } && !Output.HasFailed;
    }

    public override string? Obstacle(MessageHead head) => null;

    public override void SendHead(MessageHead head)
    {
        BeginExchange();
        _request = head;
        _requestOffset = _link.Plain.BytesWritten;
        _hasReceived = false;
        _hasFinalResponse = false;
        _requestLineInBody = default;

        // A server that does not know the coding may not find the end of the body either.
        _isReusable = head.TransferCodings is null;
        Framing framing = Http1Writer.WriteRequest(Scratch, head, closes: !_isReusable);
        SendScratch();
        BeginSending(framing, head);
    }

    public override int SendBody(ReadOnlySpan<byte> data)
    {
        int count = base.SendBody(data);
        _requestLineInBody.Read(data[..count]);
        return count;
    }

    public override MessageHead? TakeResponse()
    {
        Input.Fill();
        try
        {
            while (Fault is null)
            {
                _hasReceived |= Input.Length > 0;
                if (Http1Parser.FindEnd(Input.Data, HeadLimits.Response, ref _searched) is > 0 and int length)
                {
                    MessageHead response = Http1Parser.ParseResponse(Input.Data[..length], _request.Method);
                    Input.Consume(length);
                    Accept(response);
                    return response;
                }

                if (!"HTTP/"u8.StartsWith(Input.Data[..Math.Min(Input.Length, 5)]))
                {
                    throw new HttpSyntaxException("protocol is http, but the application did not send HTTP/1");
                }

                if (Input.HasEnded)
                {
                    FailWithoutResponse();
                }
                else if (!Input.FillMore())
                {
                    break;
                }
            }
        }
        catch (HttpSyntaxException failure)
        {
            Fail(failure);
        }

        return null;
    }

    public override void BeginTunnel(MessageHead response) => BeginSending(Framing.UntilClose, response);

    public override bool TryHalfClose()
    {
        _isReusable = false;
        Output.Complete();
        return true;
    }

    public override void Close(Http2Error code)
    {
        // A reset would discard what the kernel has yet to send of an upgraded connection that both sides have closed in order.
        bool hasInputEnded = IsSendingUntilClose ? IsInputOver : HasWholeResponse;
        bool isComplete = HasSentEnd && hasInputEnded && Fault is null;
        if (isComplete && _isReusable && Output.Length == 0 && Output.IsSent)
        {
            _request = null!;
            _pool.Return(this);
            return;
        }

        if (isComplete)
        {
            CloseInOrder();
            return;
        }

        _link.Reset();
        Dispose();
    }

    /// <summary>Closes a connection that has no exchange in progress. That may happen for each request, so it must hold no port.</summary>
    public void CloseInOrder()
    {
        // A write in progress would also make the close a reset.
        if (!Input.HasEnded && Output.IsSent && TimeWait.TryAvoid(_link))
        {
            _ = DisposeAfterReadAsync();
        }
        else
        {
            Dispose();
        }
    }

    private async Task DisposeAfterReadAsync()
    {
        var signal = new Signal();
        _owner.Current = signal;
        Interlocked.MemoryBarrier();
        while (Input is { IsReading: true, IsReadComplete: false })
        {
            await signal.WaitAsync();
        }

        _link.Socket.Dispose();
        Dispose();
    }

    private void Dispose()
    {
        _link.Dispose();
        Input.Dispose();
    }

    private void Accept(MessageHead response)
    {
        if (response.Status == 101 && _request.Upgrade is null)
        {
            throw new HttpSyntaxException("the application switched protocols without being asked");
        }

        if (!response.IsInterim)
        {
            // A server that has refused or ignored a body may not have read it, and would take it for the next request.
            // That holds for the same caller too: behind a gateway or a client's own pool, its next request is another user's.
            // A 2xx response does not prove that the body was read, but closing after each would cost every POST a connection.
            bool seemsRead = HasSentEnd && response.Status < 300 && _request.Method is "POST" or "PUT" or "PATCH";
            bool mayHaveUnreadBody = _request.HasBody && (!seemsRead || _requestLineInBody.IsMatch);

            // Even after it has refused an upgrade, a server may no longer read HTTP, or may pass all bytes on to its own backend.
            _isReusable &= response.KeepsAlive && _request.Upgrade is null && !mayHaveUnreadBody;
            AnnouncedIdleTimeout = KeepAliveHeader.IdleTimeoutFor(response.KeepAliveSeconds);
            _hasFinalResponse = true;
            Body.Start(response);
        }
    }

    private void FailWithoutResponse()
    {
        if (!_hasReceived && IdleTime is { } idle)
        {
            _pool.NoteClosedAfter(idle);
        }

        bool hasClosedInOrder = Input.Failure is null && !Output.MayHideReset;
        bool isUnreceived = !_hasReceived && Output.IsSent && _link.ProvesUnreceived(_requestOffset, hasClosedInOrder);
        Fail(isUnreceived
            ? new StreamFault(FaultKind.Refused, "the connection was closed before the request arrived")
            : new StreamFault(FaultKind.Closed, $"the connection was {(hasClosedInOrder ? "closed" : "reset")} before a response"));
    }

    /// <summary>Passes wakes on to whoever has the connection. A former owner may get one too many, which is harmless.</summary>
    private sealed class Owner : IWakeable
    {
        private volatile IWakeable? _current;

        public IWakeable? Current { get => _current; set => _current = value; }

        public void Wake() => _current?.Wake();
    }
}
