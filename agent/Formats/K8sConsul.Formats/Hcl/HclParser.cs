using K8sConsul.Go;

namespace K8sConsul.Hcl;

/// <summary>
/// HCL version 1: blocks and assignments, nested, with repeated blocks kept as lists; comments, heredocs, numbers in
/// three bases. Strings with <c>${ }</c> stay as they are written.
/// </summary>
/// <remarks>
/// Parsing goes in two steps, as in Consul's own reader: the syntax, then a merge of repeated keys. Both have mistakes
/// of their own, and a syntax mistake anywhere comes before a merge mistake at the top.
/// </remarks>
public static class HclParser
{
    /// <summary>Reads a whole text, in UTF-8 or UTF-16. One that begins with <c>{</c> is JSON, with HCL's rules for its keys.</summary>
    public static ParseOutcome Parse(ReadOnlySpan<byte> source)
    {
        if (source.Length > SourceLimits.SourceBytesMax)
        {
            return ParseOutcome.Refused(SourceLimits.TooLarge(source.Length));
        }

        source = FileText.ToUtf8(source);
        if (FileText.FindError(source) is { Length: > 0 } mistake)
        {
            return ParseOutcome.Refused(mistake);
        }

        try
        {
            if (IsJson(source))
            {
                return JsonParser.ParseAsHcl(source);
            }

            var syntax = new HclSyntaxReader(WithNewLines(source));
            return HclMerge.ToOutcome(syntax.ReadFile(), new SourcePosition(1, 1));
        }
        catch (HclRefusedException refused)
        {
            return ParseOutcome.Refused(refused.Message);
        }
    }

    /// <summary>Reads a UTF-8 text without merging repeated keys. Null when the text is refused.</summary>
    public static IReadOnlyList<HclEntry>? TryReadEntries(ReadOnlySpan<byte> source, out string error)
    {
        source = FileText.ToUtf8(source);
        error = source.Length > SourceLimits.SourceBytesMax ? SourceLimits.TooLarge(source.Length) : FileText.FindError(source);
        try
        {
            return error.Length > 0 ? null : HclEntry.From(ReadItems(source), depth: 0);
        }
        catch (HclRefusedException refused)
        {
            error = refused.Message;
            return null;
        }
    }

    /// <summary>The items at the top as they were written, before repeated keys are merged. Null when the text is refused.</summary>
    internal static IReadOnlyList<HclItem>? TryReadItems(ReadOnlySpan<byte> source, out string error)
    {
        ParseOutcome outcome = Parse(source);
        error = outcome.Error;
        if (outcome.Root is null)
        {
            return null;
        }

        return ReadItems(FileText.ToUtf8(source));
    }

    private static IReadOnlyList<HclItem> ReadItems(ReadOnlySpan<byte> source)
    {
        return IsJson(source) ? JsonParser.ReadItems(source) : new HclSyntaxReader(WithNewLines(source)).ReadFile();
    }

    private static bool IsJson(ReadOnlySpan<byte> source)
    {
        return source.TrimStart(" \t\r\n\v\f"u8) is [(byte)'{', ..];
    }

    /// <summary>Lines end with one character. Where none does, carriage returns alone end them: else a comment would reach to the end.</summary>
    private static byte[] WithNewLines(ReadOnlySpan<byte> source)
    {
        if (source.IndexOf("\r\n"u8) < 0)
        {
            byte[] lines = source.ToArray();
            if (!source.Contains((byte)'\n'))
            {
                lines.AsSpan().Replace((byte)'\r', (byte)'\n');
            }

            return lines;
        }

        byte[] kept = new byte[source.Length];
        int count = 0;
        for (int i = 0; i < source.Length; i++)
        {
            if (source[i] != '\r' || i + 1 == source.Length || source[i + 1] != '\n')
            {
                kept[count++] = source[i];
            }
        }

        return kept[..count];
    }
}
