using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace K8sConsul.Proxy.Messages;

/// <summary>A peer has sent something that is not HTTP, or that exceeds a limit. The text quotes at most a header's name.</summary>
/// <param name="status">What a server responds with.</param>
internal sealed class HttpSyntaxException(string message, int status = 400) : IOException(message)
{
    public int Status => status;

    /// <summary>Whether the peer speaks another protocol, rather than faulty HTTP.</summary>
    public bool IsOtherProtocol { get; init; }
}

/// <summary>The rules of RFC 9110 that all versions share.</summary>
internal static class HttpSyntax
{
    private const int ExcerptBytesMax = 64;

    private static readonly SearchValues<byte> _tokenBytes =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"u8);

    private static readonly SearchValues<byte> _hostBytes =
        SearchValues.Create("!$&'()*+,;=%-._~:[]0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"u8);

    private static readonly string[] _methods = ["GET", "POST", "PUT", "DELETE", "HEAD", "PATCH", "OPTIONS"];

    private static readonly string[] _codings = ["gzip", "x-gzip", "deflate", "compress", "x-compress"];

    public static bool AreKnownCodings(string codings) =>
        codings.Split(',', StringSplitOptions.TrimEntries).All(static name => _codings.Contains(name, StringComparer.OrdinalIgnoreCase));

    public static bool IsToken(ReadOnlySpan<byte> text) => !text.IsEmpty && !text.ContainsAnyExcept(_tokenBytes);

    /// <summary>Other control characters are invalid too, but end no line, and may be kept (RFC 9110 §5.5).</summary>
    public static bool IsValue(ReadOnlySpan<byte> text) => !text.ContainsAny((byte)'\r', (byte)'\n', (byte)0);

    /// <summary>The start of a header's name for an error text, with each byte that is not visible ASCII as a percent escape.</summary>
    public static string Excerpt(ReadOnlySpan<byte> name)
    {
        var text = new StringBuilder();
        foreach (byte next in name[..Math.Min(name.Length, ExcerptBytesMax)])
        {
            if (next is > (byte)' ' and <= (byte)'~')
            {
                text.Append((char)next);
            }
            else
            {
                text.Append(CultureInfo.InvariantCulture, $"%{next:X2}");
            }
        }

        return name.Length > ExcerptBytesMax ? $"{text}..." : text.ToString();
    }

    /// <summary>
    /// Says why a field with this name is invalid. The name is cut after its first invalid byte, because on a line that lacks its
    /// colon, or that continues another line, the rest is a value.
    /// </summary>
    public static string ExplainInvalidField(ReadOnlySpan<byte> name)
    {
        if (name.IsEmpty)
        {
            return "a header line has no name or no colon";
        }

        return name.IndexOfAnyExcept(_tokenBytes) is >= 0 and int invalid
            ? $"the header name that begins with {Excerpt(name[..(invalid + 1)])} has an invalid character"
            : $"the value of the header {Excerpt(name)} has a CR, LF or NUL";
    }

    public static bool IsHost(ReadOnlySpan<byte> text) => !text.ContainsAnyExcept(_hostBytes);

    public static ReadOnlySpan<byte> Trim(ReadOnlySpan<byte> text)
    {
        while (text is [(byte)' ' or (byte)'\t', ..])
        {
            text = text[1..];
        }

        while (text is [.., (byte)' ' or (byte)'\t'])
        {
            text = text[..^1];
        }

        return text;
    }

    /// <summary>In upper case, because some applications take <c>delete</c> for <c>DELETE</c>, and rules must see it so too.</summary>
    public static string Method(ReadOnlySpan<byte> token)
    {
        foreach (string method in _methods)
        {
            if (Ascii.Equals(token, method))
            {
                return method;
            }
        }

        return Encoding.ASCII.GetString(token).ToUpperInvariant();
    }

    public static string Reason(ReadOnlySpan<byte> text) => text.SequenceEqual("OK"u8) ? "OK" : Encoding.Latin1.GetString(text);

    /// <summary>Reads digits only: no sign, no space and no list.</summary>
    public static bool TryParseNumber(ReadOnlySpan<byte> text, out long number)
    {
        number = 0;
        return !text.ContainsAnyExceptInRange((byte)'0', (byte)'9') && Utf8Parser.TryParse(text, out number, out _);
    }

    /// <summary>Whether a comma-separated list has this member, in any case.</summary>
    public static bool ListContains(ReadOnlySpan<byte> list, ReadOnlySpan<byte> member)
    {
        foreach (Range range in list.Split((byte)','))
        {
            if (Ascii.EqualsIgnoreCase(Trim(list[range]), member))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Takes one <c>Content-Length</c> line. A repeated one must have the same value (RFC 9110 §8.6).</summary>
    public static bool TrySetContentLength(MessageHead head, ReadOnlySpan<byte> value)
    {
        if (!TryParseNumber(value, out long length) || (head.ContentLength ?? length) != length)
        {
            return false;
        }

        head.ContentLength = length;
        return true;
    }

    /// <summary>Trailers must not carry fields that frame or route a message (RFC 9110 §6.5.1).</summary>
    public static void RemoveForbiddenTrailers(HeaderList trailers)
    {
        for (int i = trailers.Count - 1; i >= 0; i--)
        {
            if (trailers.KindAt(i) != HeaderKind.Other)
            {
                trailers.RemoveAt(i);
            }
        }
    }
}
