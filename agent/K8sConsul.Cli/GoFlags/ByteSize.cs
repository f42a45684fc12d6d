using System.Globalization;

namespace K8sConsul.Cli.GoFlags;

/// <summary>A number of bytes with a binary unit, such as <c>16MiB</c>.</summary>
internal static class ByteSize
{
    private static readonly (string Suffix, long Bytes)[] _units = [("GiB", 1L << 30), ("MiB", 1L << 20), ("KiB", 1L << 10), ("B", 1)];

    /// <summary>The value is null if the flag is not given.</summary>
    public static FlagKind<long?> Kind { get; } = new(Parse, "size", static _ => null);

    /// <summary>In the largest unit that fits, with at most one decimal.</summary>
    public static string Format(long bytes)
    {
        (string suffix, long unit) = Array.Find(_units, candidate => bytes >= candidate.Bytes || candidate.Bytes == 1);
        return ((double)bytes / unit).ToString("0.#", CultureInfo.InvariantCulture) + suffix;
    }

    private static bool Parse(string text, out long? value, out string error)
    {
        int found = Array.FindIndex(_units, candidate => text.EndsWith(candidate.Suffix, StringComparison.Ordinal));
        (string suffix, long unit) = found < 0 ? (string.Empty, 1L) : _units[found];
        bool isValid = long.TryParse(text[..^suffix.Length], NumberStyles.None, CultureInfo.InvariantCulture, out long count)
            && count <= long.MaxValue / unit;
        value = isValid ? count * unit : null;
        error = isValid ? string.Empty : "expected a whole number of bytes, KiB, MiB or GiB, such as 16MiB";
        return isValid;
    }
}
