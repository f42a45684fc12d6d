using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Serving;

/// <summary>Stands in for the caller of a copied request. It has the whole body, and discards the response.</summary>
internal class CopyStream(ReadOnlyMemory<byte> body, HeaderList? trailers) : HttpStream
{
    private ReadOnlyMemory<byte> _unread = body;

    public override StreamFault? Fault => null;

    public override HeaderList? Trailers => trailers;

    public override bool IsSendClosed => false;

    public override bool HasRoom => true;

    public override BodyState Peek(out ReadOnlySpan<byte> data)
    {
        data = _unread.Span[..Math.Min(_unread.Length, SendBytesMax)];
        return data.IsEmpty ? BodyState.Ended : BodyState.Data;
    }

    public override void Consume(int count) => _unread = _unread[count..];

    public override string? Obstacle(MessageHead head) => null;

    public override int SendBody(ReadOnlySpan<byte> data) => data.Length;

    public override void SendHead(MessageHead head)
    {
    }

    public override void SendEnd(HeaderList? trailers)
    {
    }

    public override void Flush()
    {
    }

    public override void Close(Http2Error code)
    {
    }
}
