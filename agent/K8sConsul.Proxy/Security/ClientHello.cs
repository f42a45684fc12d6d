using System.Buffers.Binary;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Security;

/// <summary>Finds a client's server name, ALPN names and algorithms (RFC 8446 §4.1.2, RFC 7301). TLS validates the message.</summary>
/// <remarks>
/// .NET fails a handshake without a common name, and does not tell the offer beforehand. Consul's built-in proxy offers only
/// <c>h2</c> whatever it carries, so it must get no ALPN response at all.
/// </remarks>
internal static class ClientHello
{
    private const int ServerNameExtension = 0;
    private const int GroupsExtension = 10;
    private const int SignatureSchemesExtension = 13;
    private const int AlpnExtension = 16;
    private const int VersionsExtension = 43;
    private const int ServerNameBytesMax = 255;

    /// <summary>Type, length, version and random.</summary>
    private const int FixedBytes = 1 + 3 + 2 + 32;

    /// <summary>Waits for the whole message, in however many records and segments it comes, and consumes nothing.</summary>
    /// <param name="cancellationToken">Must have a deadline, because a client can stop at any byte.</param>
    /// <returns>The message as one record; empty if the client closed before its end, as a TCP health check does.</returns>
    /// <exception cref="System.Security.Authentication.AuthenticationException">The records are malformed or too large.</exception>
    public static async ValueTask<ReadOnlyMemory<byte>> PeekAsync(SocketStream stream, CancellationToken cancellationToken)
    {
        var records = new HelloRecords();
        try
        {
            while (await stream.PeekAsync(records.BytesNeeded, cancellationToken) is { IsEmpty: false } received)
            {
                if (records.TryJoin(received, out ReadOnlyMemory<byte> hello))
                {
                    return hello;
                }
            }

            return ReadOnlyMemory<byte>.Empty;
        }
        catch (IOException failure) when (failure.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            // HAProxy ends its health checks with a reset.
            return ReadOnlyMemory<byte>.Empty;
        }
    }

    public static bool IsHandshake(ReadOnlySpan<byte> record) => record is [HelloRecords.HandshakeType, ..];

    /// <summary>The SNI (RFC 6066 §3) as it was sent. Compare it without regard to case.</summary>
    /// <returns>Null unless there is one, and it is short and printable enough for a log line.</returns>
    public static string? ServerName(ReadOnlySpan<byte> record)
    {
        ReadOnlySpan<byte> names = List(record, ServerNameExtension);
        bool isHostName = Take(ref names, 1) is [0];
        ReadOnlySpan<byte> name = Vector(ref names, 2);
        return isHostName && name.Length is > 0 and <= ServerNameBytesMax && !name.ContainsAnyExceptInRange((byte)'!', (byte)'~')
            ? Encoding.ASCII.GetString(name)
            : null;
    }

    public static bool Offers(ReadOnlySpan<byte> record, ReadOnlySpan<byte> protocol)
    {
        for (ReadOnlySpan<byte> names = List(record, AlpnExtension); !names.IsEmpty;)
        {
            if (Vector(ref names, 1).SequenceEqual(protocol))
            {
                return true;
            }
        }

        return false;
    }

    public static bool OffersPrefix(ReadOnlySpan<byte> record, ReadOnlySpan<byte> prefix)
    {
        for (ReadOnlySpan<byte> names = List(record, AlpnExtension); !names.IsEmpty;)
        {
            if (Vector(ref names, 1).StartsWith(prefix))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Half of the client's random value, which is enough to tell handshakes apart. Zero if the message is too short.</summary>
    public static UInt128 Random(ReadOnlySpan<byte> record)
    {
        const int End = HelloRecords.HeaderBytes + FixedBytes;
        return record.Length < End ? UInt128.Zero : BinaryPrimitives.ReadUInt128BigEndian(record[(End - 16)..]);
    }

    /// <summary>The port number in the first name that consists of the prefix and such a number.</summary>
    public static int? PortAfter(ReadOnlySpan<byte> record, ReadOnlySpan<byte> prefix)
    {
        for (ReadOnlySpan<byte> names = List(record, AlpnExtension); !names.IsEmpty;)
        {
            ReadOnlySpan<byte> name = Vector(ref names, 1);
            if (name.StartsWith(prefix)
                && ushort.TryParse(name[prefix.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out ushort port))
            {
                return port;
            }
        }

        return null;
    }

    public static ushort[] CipherSuites(ReadOnlySpan<byte> record)
    {
        Take(ref record, HelloRecords.HeaderBytes + FixedBytes);
        Vector(ref record, 1); // Session ID.
        return Codes(Vector(ref record, 2));
    }

    public static ushort[] Groups(ReadOnlySpan<byte> record) => Codes(List(record, GroupsExtension));

    public static ushort[] SignatureSchemes(ReadOnlySpan<byte> record) => Codes(List(record, SignatureSchemesExtension));

    /// <summary>Empty from a client that does not know TLS 1.3.</summary>
    public static ushort[] Versions(ReadOnlySpan<byte> record) => Codes(List(record, VersionsExtension, lengthBytes: 1));

    private static ushort[] Codes(ReadOnlySpan<byte> list)
    {
        ushort[] codes = new ushort[list.Length / 2];
        for (int index = 0; index < codes.Length; index++)
        {
            codes[index] = BinaryPrimitives.ReadUInt16BigEndian(list[(index * 2)..]);
        }

        return codes;
    }

    /// <summary>The list that is the content of an extension; empty without that extension.</summary>
    private static ReadOnlySpan<byte> List(ReadOnlySpan<byte> record, int type, int lengthBytes = 2)
    {
        Take(ref record, HelloRecords.HeaderBytes + FixedBytes);
        Vector(ref record, 1); // Session ID.
        Vector(ref record, 2); // Cipher suites.
        Vector(ref record, 1); // Compression methods.
        for (ReadOnlySpan<byte> extensions = Vector(ref record, 2); !extensions.IsEmpty;)
        {
            bool isWanted = Take(ref extensions, 2) is [0, var low] && low == type;
            ReadOnlySpan<byte> extension = Vector(ref extensions, 2);
            if (isWanted)
            {
                return Vector(ref extension, lengthBytes);
            }
        }

        return [];
    }

    /// <returns>Empty if the input ends within it: the beginning of a name is not that name.</returns>
    private static ReadOnlySpan<byte> Vector(scoped ref ReadOnlySpan<byte> input, int lengthBytes)
    {
        int length = Take(ref input, lengthBytes) switch { [var low] => low, [var high, var low] => (high << 8) | low, _ => 0 };
        ReadOnlySpan<byte> content = Take(ref input, length);
        return content.Length == length ? content : [];
    }

    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> input, int count)
    {
        ReadOnlySpan<byte> taken = input[..Math.Min(count, input.Length)];
        input = input[taken.Length..];
        return taken;
    }
}
