using System.Text;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Http1;

/// <summary>Parses the head of an HTTP/1 message (RFC 9112). Bad input throws <see cref="HttpSyntaxException"/>.</summary>
internal static class Http1Parser
{
    public const string NotHttp = "protocol is http, but the caller did not send HTTP";

    /// <summary>Finds the empty line that ends a header or trailer section.</summary>
    /// <param name="searched">How far earlier calls have looked, so that a section that arrives byte by byte is searched once.</param>
    /// <returns>The length of the section with that line; zero if it is incomplete.</returns>
    public static int FindEnd(ReadOnlySpan<byte> input, HeadLimits limits, ref int searched)
    {
        input = input[..Math.Min(input.Length, limits.Bytes)];
        while (input[searched..].IndexOf((byte)'\n') is >= 0 and int offset)
        {
            int end = searched + offset + 1;
            searched = end;
            if (input[..end] is [.., (byte)'\n', (byte)'\n'] or [.., (byte)'\n', (byte)'\r', (byte)'\n'])
            {
                searched = 0;
                return end;
            }
        }

        searched = input.Length;
        return input.Length < limits.Bytes ? 0 : throw new HttpSyntaxException($"the headers exceed {limits.Bytes} bytes", 431);
    }

    /// <summary>Refuses another protocol by its first bytes, because its client would wait for an answer and never end the head.</summary>
    public static void CheckRequestStart(ReadOnlySpan<byte> incomplete)
    {
        ReadOnlySpan<byte> start = incomplete[..Math.Min(incomplete.Length, 256)];
        if (start.Contains((byte)'\n'))
        {
            ReadRequestLine(TakeLine(ref start), new MessageHead(new HeaderList(0)));
        }
        else if (start is not ([] or [(byte)'\r']) && !HttpSyntax.IsToken(Before(start, " \r"u8)))
        {
            throw new HttpSyntaxException(NotHttp) { IsOtherProtocol = true };
        }
    }

    /// <param name="section">As <see cref="FindEnd"/> delimits it.</param>
    public static MessageHead ParseRequest(ReadOnlySpan<byte> section)
    {
        var head = new MessageHead(new HeaderList(section.Length));
        ReadRequestLine(TakeLine(ref section), head);
        ReadFields(section, head.Headers, HeadLimits.Request, isRequest: true);
        Http1Semantics.InterpretRequest(head);
        return head;
    }

    /// <param name="section">As <see cref="FindEnd"/> delimits it.</param>
    public static MessageHead ParseResponse(ReadOnlySpan<byte> section, string requestMethod)
    {
        var head = new MessageHead(new HeaderList(section.Length));
        ReadStatusLine(TakeLine(ref section), head);
        ReadFields(section, head.Headers, HeadLimits.Response, isRequest: false);
        Http1Semantics.InterpretResponse(head, requestMethod);
        return head;
    }

    /// <param name="section">As <see cref="FindEnd"/> delimits it.</param>
    public static HeaderList ParseTrailers(ReadOnlySpan<byte> section)
    {
        var trailers = new HeaderList(section.Length);
        ReadFields(section, trailers, HeadLimits.Request, isRequest: true);
        HttpSyntax.RemoveForbiddenTrailers(trailers);
        return trailers;
    }

    private static ReadOnlySpan<byte> Before(ReadOnlySpan<byte> text, ReadOnlySpan<byte> separators) =>
        text.IndexOfAny(separators) is >= 0 and int index ? text[..index] : text;

    /// <summary>A lone LF ends a line too (RFC 9112 §2.2). That is safe because every line is written anew.</summary>
    private static ReadOnlySpan<byte> TakeLine(scoped ref ReadOnlySpan<byte> text)
    {
        int end = text.IndexOf((byte)'\n');
        ReadOnlySpan<byte> line = text[..end];
        text = text[(end + 1)..];
        return line is [.., (byte)'\r'] ? line[..^1] : line;
    }

    private static void ReadRequestLine(ReadOnlySpan<byte> line, MessageHead head)
    {
        int first = line.IndexOf((byte)' ');
        int last = line.LastIndexOf((byte)' ');
        if (last <= first + 1 || !HttpSyntax.IsToken(line[..first]) || !line[(last + 1)..].StartsWith("HTTP/"u8))
        {
            throw new HttpSyntaxException(NotHttp) { IsOtherProtocol = true };
        }

        ReadOnlySpan<byte> target = line[(first + 1)..last];
        if (target.ContainsAnyInRange((byte)0, (byte)' '))
        {
            throw new HttpSyntaxException("the request target contains a space or a control character");
        }

        head.Version = VersionOf(line[(last + 1)..]) ?? throw new HttpSyntaxException("the HTTP version is not supported", 505);
        head.Method = HttpSyntax.Method(line[..first]);
        head.Target = Encoding.Latin1.GetString(target);
    }

    private static void ReadStatusLine(ReadOnlySpan<byte> line, MessageHead head)
    {
        // "HTTP/1.1 200", then optionally a space and the reason.
        if (line.Length < 12 || VersionOf(line[..8]) is not { } version || line[8] != ' '
            || !HttpSyntax.TryParseNumber(line[9..12], out long status) || status < 100
            || line[12..] is not ([] or [(byte)' ', ..]) || !HttpSyntax.IsValue(line))
        {
            throw new HttpSyntaxException("the response has no valid status line");
        }

        head.Version = version;
        head.Status = (int)status;
        head.Reason = HttpSyntax.Reason(line[Math.Min(13, line.Length)..]);
    }

    /// <summary>A later minor version is treated as the highest one that we know (RFC 9110 §2.5).</summary>
    private static MessageVersion? VersionOf(ReadOnlySpan<byte> text)
    {
        if (text.Length != 8 || !text.StartsWith("HTTP/1."u8) || !char.IsAsciiDigit((char)text[7]))
        {
            return null;
        }

        return text[7] == '0' ? MessageVersion.Http10 : MessageVersion.Http11;
    }

    /// <summary>
    /// Folded lines and a space before the colon are refused in a request, and repaired in a response (RFC 9112 §5.1 and §5.2).
    /// </summary>
    private static void ReadFields(ReadOnlySpan<byte> section, HeaderList fields, HeadLimits limits, bool isRequest)
    {
        while (TakeLine(ref section) is { IsEmpty: false } line)
        {
            if (!isRequest && section is [(byte)' ' or (byte)'\t', ..])
            {
                line = Unfold(line, ref section);
            }

            int colon = Math.Max(line.IndexOf((byte)':'), 0);
            ReadOnlySpan<byte> name = isRequest ? line[..colon] : line[..colon].TrimEnd(" \t"u8);
            ReadOnlySpan<byte> value = HttpSyntax.Trim(line[(colon + 1)..]);
            if (!HttpSyntax.IsToken(name) || !HttpSyntax.IsValue(value))
            {
                throw new HttpSyntaxException(HttpSyntax.ExplainInvalidField(name));
            }

            if (fields.Count == limits.Fields)
            {
                throw new HttpSyntaxException($"there are more than {limits.Fields} header lines", 431);
            }

            fields.Add(name, value);
        }
    }

    private static byte[] Unfold(ReadOnlySpan<byte> first, scoped ref ReadOnlySpan<byte> section)
    {
        List<byte> line = [.. first];
        while (section is [(byte)' ' or (byte)'\t', ..])
        {
            line.Add((byte)' ');
            line.AddRange(HttpSyntax.Trim(TakeLine(ref section)));
        }

        return [.. line];
    }
}
