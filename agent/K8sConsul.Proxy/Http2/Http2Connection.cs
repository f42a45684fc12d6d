using System.Buffers.Binary;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Http2;

/// <summary>What both ends of an HTTP/2 connection share (RFC 9113): the loop that reads it, and the writing of frames.</summary>
/// <remarks>
/// The loop never waits for a stream, and the connection's receive window never closes. Only a stream's own window bounds what is buffered
/// for it, so a stalled stream holds up no other.
/// </remarks>
internal abstract partial class Http2Connection(Wire wire, WindowBudget windows, bool isExtended)
{
    /// <summary>The protocol's default, for streams and for the connection.</summary>
    public const int InitialWindowBytes = 65_535;

    /// <summary>New requests wait above this. It is far above what bodies queue, so a request does not compete with uploads.</summary>
    private const int RequestPauseBytes = 1024 * 1024;

    /// <summary>
    /// A peer that asks for this many answers while that much is queued does not read them. The length alone does not show that,
    /// because the large trailers of many streams can reach it too.
    /// </summary>
    private const int OverrunAnswersMax = 4096;
    private const int OverrunBytes = 4 * 1024 * 1024;

    private readonly ByteBuffer _block = new();

    /// <summary>The streams that wait for room in the output or in the connection's send window, or for the peer's settings.</summary>
    private readonly List<Http2Stream> _blocked = [];
    private int _sendWindow = InitialWindowBytes;
    private int _overrunAnswers;
    private bool _hasSentHeaders;

    /// <summary>Guards the connection and all its streams. Nobody is woken, and nothing is flushed, while it is held.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Whether the peer is our proxy, and has agreed by ALPN on the extensions that keep an HTTP/1 message as it came.</summary>
    public bool IsExtended => isExtended;

    public virtual bool IsOwnProxy => false;

    /// <summary>What the peer takes, counted as in RFC 9113 §6.5.2.</summary>
    public long PeerHeaderBytesMax { get; private set; } = long.MaxValue;

    /// <summary>Whether the peer has announced that it takes WebSockets (RFC 8441 §3).</summary>
    public bool PeerTakesExtendedConnect { get; private set; }

    /// <summary>Whether the requests that we send have the scheme <c>https</c>.</summary>
    protected bool IsHttps { get; init; }

    protected Wire Wire => wire;

    /// <summary>The streams that an exchange still uses, even if they were reset.</summary>
    protected Dictionary<int, Http2Stream> Streams { get; } = [];

    /// <summary>The highest ID that the client has used.</summary>
    protected int LastStreamId { get; set; }

    protected int PeerStreamWindow { get; private set; } = InitialWindowBytes;

    protected FloodGuard? Guard { get; init; }

    /// <summary>Null at a client, which ignores all frames for closed streams because many callers share its connection.</summary>
    protected ClosedStreams? Closed { get; init; }

    /// <summary>The connection takes no more streams, and its loop is woken when the last one ends.</summary>
    protected bool IsClosing { get; set; }

    /// <summary>Why the connection has ended; null while it runs.</summary>
    protected StreamFault? End { get; private set; }

    /// <summary>The connection's part of flow control. Call it with the lock held, like the writing members below.</summary>
    /// <returns>How many of the bytes may be sent now. After zero, the stream is woken when that may have changed.</returns>
    public int Reserve(Http2Stream stream, int count)
    {
        count = HasRoom(stream) ? Math.Min(count, _sendWindow) : 0;
        _sendWindow -= count;
        if (count == 0)
        {
            Block(stream);
        }

        return count;
    }

    public bool HasRoom(Http2Stream stream)
    {
        bool hasRoom = wire.Output.HasRoom;
        if (!hasRoom)
        {
            Block(stream);
        }

        return hasRoom;
    }

    public void WriteHead(int streamId, MessageHead head, bool endsStream)
    {
        BeginBlock();
        HpackEncoder.WriteHead(_block, head, isExtended, IsHttps);
        WriteBlock(streamId, endsStream);
        Guard?.CreditResponse();
    }

    public void WriteTrailers(int streamId, HeaderList trailers)
    {
        BeginBlock();
        HpackEncoder.WriteFields(_block, trailers, contentLength: null, isExtended);
        WriteBlock(streamId, endsStream: true);
    }

    public void WriteData(int streamId, ReadOnlySpan<byte> data, bool endsStream)
    {
        WriteFrame(Http2FrameType.Data, endsStream ? Http2Frame.EndStream : (byte)0, streamId, data);
        Guard?.CreditData();
    }

    public void WriteReset(int streamId, Http2Error code)
    {
        Closed?.OnResetSent(streamId);
        WriteNumber(Http2FrameType.ResetStream, streamId, (uint)code);
    }

    public void WriteFrame(Http2FrameType type, byte flags, int streamId, ReadOnlySpan<byte> payload)
    {
        Span<byte> header = stackalloc byte[Http2Frame.HeaderBytes];
        new Http2Frame(type, flags, streamId, payload.Length).Write(header);
        wire.Output.Write(header, payload);
    }

    /// <summary>Gives a client's stream its ID, just before its head is written, because IDs must rise on the wire.</summary>
    /// <returns>False if the connection takes no more streams.</returns>
    public virtual bool TryStart(Http2Stream stream) => throw new NotSupportedException();

    /// <returns>Whether the caller must <see cref="Wake"/> the connection after it has released the lock.</returns>
    public virtual bool Remove(Http2Stream stream)
    {
        Streams.Remove(stream.Id);
        Guard?.Release(stream);
        _wideStreams -= stream.IsWide ? 1 : 0;
        if (stream.IsBlocked)
        {
            _blocked.Remove(stream);
        }

        return IsClosing;
    }

    /// <summary>A head stays queued when its stream is reset, so the number of streams does not bound the queue.</summary>
    public bool HasRoomForRequest(Http2Stream stream)
    {
        if (wire.Output.Length < RequestPauseBytes)
        {
            return true;
        }

        lock (Gate)
        {
            return End is not null || HasRoom(stream);
        }
    }

    /// <returns>False while the peer's settings may still arrive. The stream is then woken when that may have changed.</returns>
    public bool KnowsPeerSettings(Http2Stream stream)
    {
        lock (Gate)
        {
            if (HasPeerSettings || End is not null)
            {
                return true;
            }

            Block(stream);
            return false;
        }
    }

    public void Wake() => wire.Signal.Wake();

    /// <remarks>
    /// With 32 callers, sending from the thread pool takes a fifth less CPU per request than sending at once (229 against 284 µs for two
    /// proxies). With one caller, sending at once takes a quarter less (922 against 1,282 µs). Both are from a debug build under load.
    /// </remarks>
    /// <param name="isAlone">No other stream is open, so nothing could share the write.</param>
    public void Flush(bool isAlone)
    {
        if (isAlone)
        {
            wire.Output.Flush();
        }
        else
        {
            wire.Output.FlushSoon();
        }
    }

    public bool IsAlone(Http2Stream stream) => Streams.Count == (stream.IsClosed ? 0 : 1);

    /// <summary>Serves the connection until it has ended and all its streams are closed.</summary>
    protected async Task RunAsync(CancellationToken abort)
    {
        var end = new StreamFault(FaultKind.Closed, "the connection was closed");
        try
        {
            while (!abort.IsCancellationRequested && Step())
            {
                await wire.Signal.WaitAsync();
            }
        }
        catch (Http2Exception failure)
        {
            // A peer that is given up for its silence has not broken the protocol.
            end = new StreamFault(failure.Code == Http2Error.NoError ? FaultKind.Closed : FaultKind.Malformed, failure.Message);
            lock (Gate)
            {
                OnError(failure);
            }
        }
        finally
        {
            FailStreams(end);
        }

        await wire.CloseAsync(abort);
        while (HasStreams())
        {
            await wire.Signal.WaitAsync();
        }
    }

    /// <summary>Applies timeouts and the drain. It is called with the lock held, like all the members that a role overrides.</summary>
    /// <returns>False to close the connection.</returns>
    protected abstract bool Maintain();

    protected abstract void OnError(Http2Exception failure);

    /// <summary>What the end of the connection means for one stream.</summary>
    protected virtual StreamFault FaultOf(Http2Stream stream, StreamFault end) => end;

    /// <summary>Called without the lock, after the frames that have arrived were read.</summary>
    protected virtual void StartExchanges()
    {
    }

    protected void WriteSettings(params ReadOnlySpan<(Http2Setting Id, int Value)> settings)
    {
        Span<byte> payload = stackalloc byte[6 * settings.Length];
        for (int i = 0; i < settings.Length; i++)
        {
            BinaryPrimitives.WriteUInt16BigEndian(payload[(6 * i)..], (ushort)settings[i].Id);
            BinaryPrimitives.WriteInt32BigEndian(payload[((6 * i) + 2)..], settings[i].Value);
        }

        WriteFrame(Http2FrameType.Settings, 0, 0, payload);
        WriteNumber(Http2FrameType.WindowUpdate, 0, ConnectionWindowBytes - InitialWindowBytes);
    }

    protected void WriteGoAway(int lastStreamId, Http2Error code)
    {
        Span<byte> payload = stackalloc byte[8];
        BinaryPrimitives.WriteInt32BigEndian(payload, lastStreamId);
        BinaryPrimitives.WriteUInt32BigEndian(payload[4..], (uint)code);
        WriteFrame(Http2FrameType.GoAway, 0, 0, payload);
    }

    protected void ThrowIfOverrun()
    {
        _overrunAnswers = wire.Output.Length > OverrunBytes ? _overrunAnswers + 1 : 0;
        if (_overrunAnswers > OverrunAnswersMax)
        {
            throw new Http2Exception(Http2Error.EnhanceYourCalm, "the peer does not read");
        }
    }

    private bool Step()
    {
        InputBuffer input = wire.Input;
        bool hasInput = input.Fill(Http2Frame.HeaderBytes + Http2Frame.PayloadBytesMax);
        bool continues;
        lock (Gate)
        {
            ReadFrames(hasInput);
            continues = Maintain() && !input.HasEnded;
            Unblock();
        }

        input.ReleaseIfEmpty();

        // Streams are woken after all frames, so that a head and the body that came with it are forwarded in one write.
        WakeStreams();
        StartExchanges();
        wire.Output.Flush();
        if (!input.IsReading)
        {
            wire.Signal.Wake();
        }

        return continues;
    }

    private void FailStreams(StreamFault end)
    {
        lock (Gate)
        {
            End = end;
            IsClosing = true;
            wire.Output.Complete();
            foreach (Http2Stream stream in Streams.Values)
            {
                stream.OnReset(FaultOf(stream, end));
                WakeLater(stream);
            }

            // A request that waits for room has no ID yet.
            _blocked.ForEach(WakeLater);
        }

        WakeStreams();
        StartExchanges();
    }

    private bool HasStreams()
    {
        lock (Gate)
        {
            return Streams.Count > 0;
        }
    }

    private void Block(Http2Stream stream)
    {
        if (!stream.IsBlocked)
        {
            stream.IsBlocked = true;
            _blocked.Add(stream);
        }
    }

    /// <summary>The first stream is woken last, because it would otherwise take all the room every time.</summary>
    private void Unblock()
    {
        if (_blocked.Count > 0 && wire.Output.HasRoom)
        {
            for (int i = 1; i <= _blocked.Count; i++)
            {
                Http2Stream stream = _blocked[i % _blocked.Count];
                stream.IsBlocked = false;
                WakeLater(stream);
            }

            _blocked.Clear();
        }
    }

    /// <summary>Writes RST_STREAM or WINDOW_UPDATE.</summary>
    private void WriteNumber(Http2FrameType type, int streamId, uint number)
    {
        Span<byte> payload = stackalloc byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(payload, number);
        WriteFrame(type, 0, streamId, payload);
    }

    private void BeginBlock()
    {
        if (!_hasSentHeaders)
        {
            _hasSentHeaders = true;
            _block.Append(HpackEncoder.DisableTable);
        }
    }

    private void WriteBlock(int streamId, bool endsStream)
    {
        ReadOnlySpan<byte> rest = _block.Span;
        Http2FrameType type = Http2FrameType.Headers;
        byte flags = endsStream ? Http2Frame.EndStream : (byte)0;
        while (rest.Length > Http2Frame.PayloadBytesMax)
        {
            WriteFrame(type, flags, streamId, rest[..Http2Frame.PayloadBytesMax]);
            rest = rest[Http2Frame.PayloadBytesMax..];
            type = Http2FrameType.Continuation;
            flags = 0;
        }

        WriteFrame(type, (byte)(flags | Http2Frame.EndHeaders), streamId, rest);
        _block.Clear();
    }
}
