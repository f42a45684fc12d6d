using System.Globalization;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Http1;

/// <summary>What both ends of an HTTP/1 connection share. It is the stream of one exchange after another.</summary>
internal abstract class Http1Stream(InputBuffer input, OutputQueue output) : HttpStream
{
    private StreamFault? _fault;
    private Framing _sendFraming;

    /// <summary>What is left of the <c>Content-Length</c> that was sent.</summary>
    private long _sendRemaining;

    public override StreamFault? Fault => _fault;

    public override HeaderList? Trailers => Body.Trailers;

    public override bool HasRoom => output.HasRoom;

    public override bool IsSent => output.IsSent;

    protected InputBuffer Input => input;

    protected OutputQueue Output => output;

    protected BodyDecoder Body { get; } = new();

    /// <summary>For the head or the trailers that are being written.</summary>
    protected ByteBuffer Scratch { get; } = new();

    /// <summary>Whether the whole message of this exchange was queued.</summary>
    protected bool HasSentEnd { get; private set; }

    /// <summary>The peer would take a closed connection for the end of the message.</summary>
    protected bool IsSendingUntilClose => _sendFraming == Framing.UntilClose;

    public override BodyState Peek(out ReadOnlySpan<byte> data)
    {
        data = [];
        input.Fill();
        while (_fault is not { Kind: FaultKind.Malformed or FaultKind.TooLarge })
        {
            int count;
            try
            {
                count = Body.Read(input.Data, out int skipped);
                input.Consume(skipped);
            }
            catch (HttpSyntaxException failure)
            {
                Fail(failure);
                break;
            }

            if (count > 0)
            {
                if (input.HasEnded && Body.Framing == Framing.Length && count < Body.Remaining)
                {
                    FailAsTruncated();
                }

                data = input.Data[..count];
                return BodyState.Data;
            }

            if (Body.HasEnded)
            {
                return BodyState.Ended;
            }

            if (input.HasEnded)
            {
                return StateAtEndOfInput();
            }

            if (!input.FillMore())
            {
                return BodyState.Waiting;
            }
        }

        return BodyState.Broken;
    }

    public override void Consume(int count)
    {
        Body.Consume(count);
        input.Consume(count);
    }

    public override int SendBody(ReadOnlySpan<byte> data)
    {
        if (!output.HasRoom)
        {
            return 0;
        }

        data = data[..Math.Min(data.Length, SendBytesMax)];
        switch (_sendFraming)
        {
            case Framing.Chunked:
                Span<byte> size = stackalloc byte[8];
                data.Length.TryFormat(size, out int digits, "x", CultureInfo.InvariantCulture);
                "\r\n"u8.CopyTo(size[digits..]);
                output.Write(size[..(digits + 2)], data);
                output.Write("\r\n"u8);
                break;
            case Framing.UntilClose:
                output.Write(data);
                break;
            case Framing.Length when data.Length <= _sendRemaining:
                _sendRemaining -= data.Length;
                output.Write(data);
                break;
            default:
                throw new InvalidOperationException("a body is longer than its head announced");
        }

        return data.Length;
    }

    public override void SendEnd(HeaderList? trailers)
    {
        switch (_sendFraming)
        {
            case Framing.Chunked:
                Http1Writer.WriteLastChunk(Scratch, trailers);
                SendScratch();
                break;
            case Framing.UntilClose:
                output.Complete();
                break;
            case Framing.Length when _sendRemaining > 0:
                throw new InvalidOperationException("a body is shorter than its head announced");
        }

        HasSentEnd = true;
    }

    public override void Flush() => output.Flush();

    protected void BeginExchange()
    {
        _fault = null;
        _sendFraming = Framing.None;
        HasSentEnd = false;
    }

    protected void BeginSending(Framing framing, MessageHead head)
    {
        _sendFraming = framing;
        _sendRemaining = head.ContentLength ?? 0;
        HasSentEnd = !head.HasBody;
    }

    protected void SendScratch() => output.MoveFrom(Scratch);

    protected void Fail(StreamFault fault) => _fault = fault;

    protected void Fail(HttpSyntaxException failure) =>
        _fault = new StreamFault(failure.Status == 431 ? FaultKind.TooLarge : FaultKind.Malformed, failure.Message);

    /// <summary>Only an orderly close ends a body, and only one that has no other framing.</summary>
    private BodyState StateAtEndOfInput()
    {
        bool? isTruncated = Body.Framing == Framing.UntilClose && input.Failure is null ? output.HidesReset() : true;
        if (isTruncated == true)
        {
            FailAsTruncated();
            return BodyState.Broken;
        }

        return isTruncated is null ? BodyState.Waiting : BodyState.Ended;
    }

    private void FailAsTruncated() => _fault ??= new StreamFault(FaultKind.Closed, "the connection ended before the body was complete");
}
