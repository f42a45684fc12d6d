using System.Buffers.Binary;
using System.Security.Authentication;

namespace K8sConsul.Proxy.Security;

/// <summary>Finds the TLS records that carry a ClientHello among the first bytes of a connection (RFC 8446 §5.1). Pure.</summary>
/// <remarks>Each record is looked at once, however the bytes arrive.</remarks>
internal struct HelloRecords()
{
    public const int HeaderBytes = 5;
    public const byte HandshakeType = 22;

    /// <summary>Of all records with their headers. A ClientHello with post-quantum key shares has about 2 KiB.</summary>
    public const int BytesMax = 32 * 1024;

    private const int PayloadBytesMax = 16 * 1024;
    private const int MessageHeaderBytes = 4;
    private const byte ClientHelloType = 1;

    /// <summary>Where the next record begins.</summary>
    private int _end;

    /// <summary>The sum of the payloads before <see cref="_end"/>.</summary>
    private int _payloadBytes;

    /// <summary>The message's type and length. Even these four bytes can be spread over several records.</summary>
    private uint _messageHeader;

    /// <summary>How many bytes of the connection <see cref="TryJoin"/> needs to get further. At most <see cref="BytesMax"/>.</summary>
    public int BytesNeeded { get; private set; } = HeaderBytes;

    /// <param name="received">All that the connection has received so far.</param>
    /// <param name="hello">The first record's header and then the whole message; only five bytes if the client does not speak TLS.</param>
    /// <returns>False if more bytes are needed.</returns>
    /// <exception cref="AuthenticationException">The records are malformed or too large, or carry another message.</exception>
    public bool TryJoin(ReadOnlyMemory<byte> received, out ReadOnlyMemory<byte> hello)
    {
        hello = default;
        if (received.Length >= HeaderBytes && received.Span[0] != HandshakeType)
        {
            hello = received[..HeaderBytes];
            return true;
        }

        while (!IsComplete())
        {
            if (!Has(received.Length, _end + HeaderBytes))
            {
                return false;
            }

            int length = PayloadLength(received.Span[_end..]);
            if (!Has(received.Length, _end + HeaderBytes + length))
            {
                return false;
            }

            Add(received.Span.Slice(_end + HeaderBytes, length));
        }

        hello = _end == HeaderBytes + _payloadBytes ? received[.._end] : Join(received.Span[.._end]);
        return true;
    }

    private static int PayloadLength(ReadOnlySpan<byte> record)
    {
        int length = BinaryPrimitives.ReadUInt16BigEndian(record[3..]);
        return record[0] == HandshakeType && length is > 0 and <= PayloadBytesMax
            ? length
            : throw new AuthenticationException("a record of the ClientHello is malformed");
    }

    private static void CheckSize(int bytes)
    {
        if (bytes > BytesMax)
        {
            throw new AuthenticationException($"the ClientHello has more than {BytesMax} bytes");
        }
    }

    private bool Has(int received, int needed)
    {
        CheckSize(needed);
        BytesNeeded = needed;
        return received >= needed;
    }

    private void Add(ReadOnlySpan<byte> payload)
    {
        foreach (byte next in payload[..Math.Clamp(MessageHeaderBytes - _payloadBytes, 0, payload.Length)])
        {
            _messageHeader = (_messageHeader << 8) | next;
        }

        _payloadBytes += payload.Length;
        _end += HeaderBytes + payload.Length;
    }

    private readonly bool IsComplete()
    {
        if (_payloadBytes < MessageHeaderBytes)
        {
            return false;
        }

        if (_messageHeader >> 24 != ClientHelloType)
        {
            throw new AuthenticationException("the first TLS message is not a ClientHello");
        }

        int messageBytes = MessageHeaderBytes + (int)(_messageHeader & 0xFFFFFF);
        CheckSize(messageBytes);
        return _payloadBytes >= messageBytes;
    }

    private readonly byte[] Join(ReadOnlySpan<byte> records)
    {
        byte[] joined = new byte[HeaderBytes + _payloadBytes];
        records[..HeaderBytes].CopyTo(joined);
        for (int written = HeaderBytes; !records.IsEmpty;)
        {
            int length = PayloadLength(records);
            records.Slice(HeaderBytes, length).CopyTo(joined.AsSpan(written));
            records = records[(HeaderBytes + length)..];
            written += length;
        }

        return joined;
    }
}
