using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Http2;

/// <summary>An HTTP/2 connection to a callee, which the requests of many callers share.</summary>
internal sealed class Http2ClientConnection : Http2Connection
{
    /// <summary>Assumed until the peer's settings arrive. RFC 9113 §6.5.2 recommends that servers allow no fewer.</summary>
    public const int AssumedStreamsMax = 100;

    /// <summary>Bounds the requests that one lost packet delays. More requests get another connection.</summary>
    private const int StreamsMax = 256;

    private const int StreamIdMax = 1 << 30;

    private static readonly TimeSpan _idleTimeout = TimeSpan.FromMinutes(5);

    /// <summary>One of our proxies that is silent for this long is pinged, and given up after as long again.</summary>
    private static readonly TimeSpan _pingDelay = TimeSpan.FromSeconds(10);

    private readonly long _openedAt;

    /// <summary>The streams that were handed out and are not closed, including those without an ID yet.</summary>
    private int _open;
    private long _usedAt;
    private long? _pingedAt;
    private bool _hasGoAway;

    public Http2ClientConnection(PeerLink peer, int peerStreamsMax, WindowBudget windows, TimeProvider time)
        : base(new Wire(peer.Link, time), windows, peer.TakesExtensions)
    {
        IsOwnProxy = peer.IsOwnProxy;
        PeerStreamsMax = peerStreamsMax;
        IsHttps = peer.IsHttps;
        _openedAt = _usedAt = time.GetTimestamp();
        Wire.Output.Write(Http2Frame.Preface);
        WriteSettings((Http2Setting.EnablePush, 0));
    }

    public override bool IsOwnProxy { get; }

    public int PeerStreamsMax { get; private set; }

    /// <summary>Whether it has ever handed out a stream.</summary>
    public bool WasUsed { get; private set; }

    protected override HeadLimits Limits => IsExtended ? HeadLimits.Relayed : HeadLimits.Response;

    protected override int BlockBytesMax => 4 * 1024 * 1024;

    public async Task RunAsync()
    {
        using Link link = Wire.Link;
        using Wire wire = Wire;
        await RunAsync(CancellationToken.None);
    }

    /// <returns>Null if the connection is full, or takes no more requests.</returns>
    public Http2Stream? TryOpen(Signal exchange)
    {
        lock (Gate)
        {
            if (IsClosing || _open >= Math.Min(StreamsMax, PeerStreamsMax) || Wire.Output.HasFailed)
            {
                return null;
            }

            _open++;
            WasUsed = true;
            return new Http2Stream(this, exchange, isServer: false);
        }
    }

    /// <summary>Takes no more requests, and closes after the last one.</summary>
    public void Retire()
    {
        lock (Gate)
        {
            IsClosing = true;
        }

        Wake();
    }

    public override bool TryStart(Http2Stream stream)
    {
        if (_hasGoAway || End is not null)
        {
            return false;
        }

        LastStreamId = LastStreamId == 0 ? 1 : LastStreamId + 2;
        IsClosing |= LastStreamId > StreamIdMax;
        stream.Start(LastStreamId, PeerStreamWindow);
        stream.OutputOffset = Wire.Link.Plain.BytesWritten;
        Streams.Add(LastStreamId, stream);
        return true;
    }

    public override bool Remove(Http2Stream stream)
    {
        if (--_open == 0)
        {
            _usedAt = Wire.Time.GetTimestamp();
        }

        return base.Remove(stream);
    }

    protected override bool TryReadPreface(InputBuffer input) => input.Data.StartsWith("HTTP/"u8)
        ? throw new Http2Exception(Http2Error.ProtocolError, "protocol is http2 or grpc, but the application responded with HTTP/1")
        : true;

    protected override void OnNewStream(int streamId, HeaderList? fields, bool endsStream) =>
        throw new Http2Exception(Http2Error.ProtocolError, "a response is for a stream that was never opened");

    protected override void OnPeerStreamsMax(int count) => PeerStreamsMax = count;

    protected override void OnGoAway(int lastStreamId)
    {
        IsClosing = _hasGoAway = true;
        foreach (Http2Stream stream in Streams.Values.Where(stream => stream.Id > lastStreamId))
        {
            stream.OnReset(new StreamFault(FaultKind.Refused, "the connection was retired with GOAWAY"));
            WakeLater(stream);
        }
    }

    protected override void OnError(Http2Exception failure) => WriteGoAway(0, failure.Code);

    protected override StreamFault FaultOf(Http2Stream stream, StreamFault end) =>
        Wire.Input is { HasEnded: true, Failure: null }
        && Wire.Link.ProvesUnreceived(stream.OutputOffset, hasClosedInOrder: !Wire.Output.MayHideReset)
            ? new StreamFault(FaultKind.Refused, "the connection was closed before the request arrived")
            : end;

    protected override bool Maintain()
    {
        Alarm alarm = Wire.Alarm;
        long now = Wire.Time.GetTimestamp();
        IsClosing |= alarm.HasPassed(_openedAt, PeerLink.Lifetime) || alarm.HasPassed(_open > 0 ? now : _usedAt, _idleTimeout);
        if (IsClosing && _open == 0)
        {
            WriteGoAway(0, Http2Error.NoError);
            return false;
        }

        // The kernel of a proxy that hangs still answers. Other peers are not pinged: a gRPC server disconnects clients that ping often.
        if (IsOwnProxy)
        {
            CheckLiveness(now);
        }

        return true;
    }

    private void CheckLiveness(long now)
    {
        if (_open == 0 || ReceivedAt >= _pingedAt)
        {
            _pingedAt = null;
        }

        if (_pingedAt is null && Wire.Alarm.HasPassed(_open > 0 ? ReceivedAt : now, _pingDelay))
        {
            _pingedAt = now;
            WriteFrame(Http2FrameType.Ping, 0, 0, stackalloc byte[8]);
        }

        if (_pingedAt is { } pingedAt && Wire.Alarm.HasPassed(pingedAt, _pingDelay))
        {
            throw new Http2Exception(Http2Error.NoError, "the peer does not answer");
        }
    }
}
