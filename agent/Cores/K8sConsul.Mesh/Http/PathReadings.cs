using System.Globalization;
using System.Text;

namespace K8sConsul.Mesh;

/// <summary>
/// The other paths that common servers take a normalized path for. Many merge slashes. Most decode escapes before they route, including
/// <c>%2F</c>. Servlet containers cut off each segment's <c>;parameters</c>.
/// </summary>
internal static class PathReadings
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

    /// <summary>At most five paths, without the given one. A plain path causes no allocation.</summary>
    /// <param name="path">It must not hide a <c>..</c> segment.</param>
    public static string[] Of(ReadOnlySpan<char> path)
    {
        if (RequestTarget.IsPlain(path) && !path.Contains(';'))
        {
            return [];
        }

        // Servers take different subsets of the steps, and in either order.
        string given = path.ToString();
        string decoded = Decode(given);
        string cut = CutParameters(given);
        string[] readings = [given, decoded, cut, Decode(cut), CutParameters(decoded)];
        return [.. readings.Select(DropEmptySegments).Except([given], StringComparer.Ordinal)];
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
