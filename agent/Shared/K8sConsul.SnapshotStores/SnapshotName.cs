using System.Globalization;

namespace K8sConsul.SnapshotStores;

/// <summary>File names. The time has a fixed length, so each name belongs to at most one backup.</summary>
public static class SnapshotName
{
    private const string SuffixFormat = "yyyyMMdd'T'HHmmss'Z.snap'";

    public static string OfBackup(string backup, DateTime time) => $"{backup}-{time.ToString(SuffixFormat, CultureInfo.InvariantCulture)}";

    /// <summary>With the underscore it belongs to no backup, so it is never pruned or restored as the newest.</summary>
    public static string OfSafety(string label, DateTime time) => $"{label}_{time.ToString(SuffixFormat, CultureInfo.InvariantCulture)}";

    /// <returns>Null: the file does not belong to this backup.</returns>
    public static DateTime? TimeOf(string file, string backup)
    {
        const DateTimeStyles Utc = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;
        return file.StartsWith(backup + "-", StringComparison.Ordinal)
            && DateTime.TryParseExact(file.AsSpan(backup.Length + 1), SuffixFormat, CultureInfo.InvariantCulture, Utc, out DateTime time)
            ? time
            : null;
    }
}
