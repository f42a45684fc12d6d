using System.Buffers;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Serving;

/// <summary>Stands in for the caller of a request without a body that the proxy itself makes. It keeps the response.</summary>
internal sealed class KeepingStream() : CopyStream(body: default, trailers: null)
{
    public const int BodyBytesMax = 32 * 1024;

    /// <summary>Null once the body is too large.</summary>
    private ArrayBufferWriter<byte>? _body = new();

    /// <summary>The final head; null until it arrives.</summary>
    public MessageHead? Response { get; private set; }

    /// <summary>Null if it has more than <see cref="BodyBytesMax"/>.</summary>
    public byte[]? Body => _body?.WrittenSpan.ToArray();

    /// <summary>An upgrade was not offered, and would stop the timeouts.</summary>
    public override bool IsSendClosed => Response?.Status == 101;

    public override void SendHead(MessageHead head)
    {
        if (!head.IsInterim)
        {
            Response = head.Copy();
        }
    }

    public override int SendBody(ReadOnlySpan<byte> data)
    {
        if (_body?.WrittenCount + data.Length > BodyBytesMax)
        {
            _body = null;
        }

        _body?.Write(data);
        return data.Length;
    }
}
