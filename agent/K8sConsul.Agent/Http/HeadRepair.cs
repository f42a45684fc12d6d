using System.Buffers;
using System.Text;

namespace K8sConsul.Agent.Http;

/// <summary>
/// Rewrites the heads of HTTP/1 requests that Go's server accepts and Kestrel refuses. It percent-encodes the bytes of a target that are
/// not ASCII, as curl sends them in a query. It gives an empty body to a PUT or POST of HTTP/1.0 without a length, as nginx forwards it.
/// Pure; one instance follows the heads of one connection.
/// </summary>
/// <remarks>
/// Kestrel still decides where each line and each request ends, so no request can be smuggled. The encoding adds and removes no delimiter.
/// The empty body comes with <c>Connection: close</c>, so bytes that the sender meant as a body are never read as a request.
/// </remarks>
internal sealed class HeadRepair
{
    private Stage _stage;

    private enum Stage
    {
        RequestLine,

        /// <summary>The request needs a length, and its headers so far have none.</summary>
        LengthMissing,
        Done,
    }

    private static ReadOnlySpan<byte> EmptyBody => "Content-Length: 0\r\nConnection: close\r\n\r\n"u8;

    /// <summary>The same encoding for HTTP/2, where Kestrel accepts such a target and gives one character for each byte.</summary>
    public static string EncodeTarget(string target) =>
        Ascii.IsValid(target) ? target : Encoding.ASCII.GetString(PercentEncode(Encoding.Latin1.GetBytes(target)));

    public void BeginHead() => _stage = Stage.RequestLine;

    /// <summary>Looks at the complete lines of <paramref name="input"/>. Of an ordinary request, it reads only the first.</summary>
    /// <param name="input">What follows the lines that Kestrel has parsed.</param>
    /// <param name="length">The number of bytes at the start of the input that the result replaces.</param>
    /// <returns>Complete lines, or null if Kestrel can parse the input as it is.</returns>
    public byte[]? FindReplacement(in ReadOnlySequence<byte> input, out long length)
    {
        length = 0;
        if (_stage == Stage.Done)
        {
            return null;
        }

        var reader = new SequenceReader<byte>(input);
        byte[]? replacement = _stage == Stage.RequestLine ? ReadRequestLine(ref reader) : null;
        if (replacement is null && _stage == Stage.LengthMissing)
        {
            replacement = ReadHeaders(ref reader);
        }

        length = reader.Consumed;
        return replacement;
    }

    private byte[]? ReadRequestLine(ref SequenceReader<byte> reader)
    {
        // Kestrel skips empty lines between requests.
        reader.AdvancePastAny((byte)'\r', (byte)'\n');
        if (!reader.TryReadTo(out ReadOnlySpan<byte> line, (byte)'\n'))
        {
            return null;
        }

        bool isHttp10 = line.EndsWith(" HTTP/1.0\r"u8) || line.EndsWith(" HTTP/1.0"u8);
        _stage = isHttp10 && (line.StartsWith("PUT "u8) || line.StartsWith("POST "u8)) ? Stage.LengthMissing : Stage.Done;
        return Ascii.IsValid(line) ? null : EncodeRequestLine(line);
    }

    private byte[]? ReadHeaders(ref SequenceReader<byte> reader)
    {
        for (long start = reader.Consumed; reader.TryReadTo(out ReadOnlySpan<byte> line, (byte)'\n'); start = reader.Consumed)
        {
            if (line is [] or [(byte)'\r'])
            {
                _stage = Stage.Done;
                return [.. reader.Sequence.Slice(0, start).ToArray(), .. EmptyBody];
            }

            if (HasName(line, "Content-Length:"u8) || HasName(line, "Transfer-Encoding:"u8))
            {
                _stage = Stage.Done;
                return null;
            }
        }

        return null;
    }

    private static bool HasName(ReadOnlySpan<byte> line, ReadOnlySpan<byte> name) =>
        line.Length >= name.Length && Ascii.EqualsIgnoreCase(line[..name.Length], name);

    /// <returns>Null for a line that Kestrel would refuse in any case.</returns>
    private static byte[]? EncodeRequestLine(ReadOnlySpan<byte> line)
    {
        int start = line.IndexOf((byte)' ');
        int end = line.LastIndexOf((byte)' ');
        return start == end || line.Length > ExactPaths.RequestLineBytesMax
            ? null
            : [.. line[..start], .. PercentEncode(line[start..end]), .. line[end..], (byte)'\n'];
    }

    private static ReadOnlySpan<byte> PercentEncode(ReadOnlySpan<byte> target)
    {
        ReadOnlySpan<byte> digits = "0123456789ABCDEF"u8;
        var encoded = new ArrayBufferWriter<byte>(3 * target.Length);
        foreach (byte one in target)
        {
            encoded.Write(Ascii.IsValid(one) ? [one] : [(byte)'%', digits[one >> 4], digits[one & 15]]);
        }

        return encoded.WrittenSpan;
    }
}
