using System.Globalization;

namespace K8sConsul.Go;

/// <summary>The scripts of Unicode, such as <c>Greek</c>, on which .NET has no data.</summary>
internal static partial class UnicodeScripts
{
    /// <returns>Null if no script has this name.</returns>
    public static RuneSet? SetOf(string name)
    {
        List<(int Low, int High)> ranges = [];
        foreach (ReadOnlySpan<char> line in Table.AsSpan().EnumerateLines())
        {
            int space = line.IndexOf(' ');
            if (line[..space].SequenceEqual(name))
            {
                ranges.AddRange(line[(space + 1)..].ToString().Split(' ').Select(ParseRange));
            }
        }

        return ranges.Count == 0 ? null : RuneSet.OfRanges(ranges);
    }

    private static (int Low, int High) ParseRange(string range)
    {
        string[] bounds = range.Split('-');
        return (ParseRune(bounds[0]), ParseRune(bounds[^1]));
    }

    private static int ParseRune(string hex) => int.Parse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
}
