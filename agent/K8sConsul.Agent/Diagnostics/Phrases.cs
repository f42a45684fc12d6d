using System.Globalization;

namespace K8sConsul.Agent.Diagnostics;

/// <summary>Numbers, sizes, times and lists as the status screen words them.</summary>
public static class Phrases
{
    /// <summary>A list names no more than this, so that a large outage still fits on one screen.</summary>
    private const int NamesMax = 5;

    public static string List(IReadOnlyCollection<string> names) => names.Count <= NamesMax
        ? string.Join(", ", names)
        : $"{string.Join(", ", names.Take(NamesMax))} and {Number(names.Count - NamesMax)} more";

    /// <summary>Ends a quoted error, so that another sentence can follow it.</summary>
    public static string Sentence(string text) => text.EndsWith('…') ? text : text.TrimEnd().TrimEnd('.') + ".";

    public static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);

    public static string Count(long count, string singular, string? plural = null) =>
        $"{Number(count)} {(count == 1 ? singular : plural ?? singular + "s")}";

    public static string Percent(long part, long whole) => $"{Number(whole <= 0 ? 0 : (long)(100.0 * part / whole))}%";

    public static string Size(long bytes) => bytes >= 1L << 30
        ? string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1L << 30):0.0} GiB")
        : $"{Number(bytes >> 20)} MiB";

    public static string Duration(TimeSpan span) => span.Duration() switch
    {
        { TotalDays: >= 2 } length => Count((long)length.TotalDays, "day"),
        { TotalHours: >= 2 } length => Count((long)length.TotalHours, "hour"),
        { TotalMinutes: >= 2 } length => Count((long)length.TotalMinutes, "minute"),
        var length => Count((long)length.TotalSeconds, "second"),
    };

    public static string Time(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}
