using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace K8sConsul.Mesh;

/// <summary>
/// The other paths that common servers take a normalized path for. Many merge slashes. Most decode escapes before they route, including
/// <c>%2F</c>. Servlet containers cut off each segment's <c>;parameters</c>.
/// </summary>
public static partial class PathReadings
{
    /// <summary>Whether an application may find a <c>..</c> segment that normalization left. A plain path causes no allocation.</summary>
    public static bool HidesParentSegment(ReadOnlySpan<char> path)
    {
        if (!path.Contains("..", StringComparison.Ordinal) && !path.Contains("%2E", StringComparison.OrdinalIgnoreCase))
        {
            return false;
        }

        return Decode(path.ToString()).Split('/').Any(static segment => segment is ".." or ['.', '.', ';', ..]);
    }

    /// <summary>A few paths, without the given one. A plain path causes no allocation.</summary>
    /// <param name="path">A <c>..</c> segment that it hides stays. See <see cref="Resolved"/>.</param>
    public static string[] Of(ReadOnlySpan<char> path) =>
        RequestTarget.IsPlain(path) && !path.Contains(';') ? [] : Collect(path.ToString(), Read);

    /// <summary>The paths that result if a server also resolves a hidden <c>..</c> segment. None if the path hides none.</summary>
    public static string[] Resolved(ReadOnlySpan<char> path) => HidesParentSegment(path) ? Collect(path.ToString(), Resolve) : [];

    /// <summary>Decodes only the escapes of UTF-8 outside ASCII, for a regular expression that is written with the characters.</summary>
    internal static string DecodeText(string path) => EscapedText().Replace(path, static escapes => Uri.UnescapeDataString(escapes.Value));

    private static string[] Collect(string given, Func<string, IEnumerable<string>> read)
    {
        // The digits of an escape mean the same in either case, and a rule may use either.
        string[] spellings = [given, ChangeEscapes(given, char.ToUpperInvariant), ChangeEscapes(given, char.ToLowerInvariant)];
        string[] readings = [.. spellings.Distinct(StringComparer.Ordinal).SelectMany(read)];
        return [.. readings.Concat(readings.Select(DecodeText)).Except([given], StringComparer.Ordinal)];
    }

    private static IEnumerable<string> Read(string path) => Steps(path).Select(DropEmptySegments);

    /// <summary>Some servers merge slashes first, and for others <c>..</c> removes an empty segment.</summary>
    private static IEnumerable<string> Resolve(string path) =>
        Steps(path).Concat(Read(path)).Select(RequestTarget.RemoveDotSegments).Select(DropEmptySegments);

    /// <summary>Servers take different subsets of the steps, and in either order.</summary>
    private static string[] Steps(string path)
    {
        string decoded = Decode(path);
        string cut = CutParameters(path);
        return [path, decoded, cut, Decode(cut), CutParameters(decoded)];
    }

    private static string ChangeEscapes(string path, Func<char, char> change)
    {
        char[] changed = path.ToCharArray();
        for (int i = 0; i + 2 < changed.Length; i++)
        {
            if (changed[i] == '%')
            {
                changed[i + 1] = change(changed[i + 1]);
                changed[i + 2] = change(changed[i + 2]);
            }
        }

        return new string(changed);
    }

    /// <summary>Keeps the escapes of characters that a path cannot contain, because rules spell those as escapes too.</summary>
    private static string Decode(string path)
    {
        var decoded = new StringBuilder(path.Length);
        for (int i = 0; i < path.Length; i++)
        {
            char next = path[i];
            if (next == '%'
                && i + 2 < path.Length
                && byte.TryParse(path.AsSpan(i + 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out byte code)
                && (char)code is >= '!' and <= '~' and not ('%' or '?' or '#'))
            {
                next = (char)code;
                i += 2;
            }

            decoded.Append(next == '\\' ? '/' : next);
        }

        return decoded.ToString();
    }

    [GeneratedRegex("(?:%[89A-Fa-f][0-9A-Fa-f])+", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex EscapedText();

    private static string CutParameters(string path) =>
        string.Join('/', path.Split('/').Select(static segment => segment.Split(';', 2)[0]));

    /// <summary>Merges slashes and removes <c>.</c> segments. A final slash stays.</summary>
    private static string DropEmptySegments(string path)
    {
        string[] segments = path.Split('/');
        string last = segments[^1] == "." ? string.Empty : segments[^1];
        return "/" + string.Join('/', segments.SkipLast(1).Where(static segment => segment is not ("" or ".")).Append(last));
    }
}
