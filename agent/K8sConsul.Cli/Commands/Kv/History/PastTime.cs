using System.Globalization;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Kv.History;

/// <summary>Reads the time that a rollback returns to. Pure.</summary>
internal static class PastTime
{
    private static readonly string[] _wholeSeconds = ["yyyy-MM-dd'T'HH:mm:ssK", "yyyy-MM-dd HH:mm:ssK", "yyyy-MM-dd HH:mm:ss 'UTC'"];

    private static readonly string[] _wholeMinutes = ["yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd HH:mmK"];

    /// <param name="text">A time, which is in UTC unless it has a zone, or a duration that says how long ago.</param>
    /// <returns>Null if it is neither.</returns>
    public static DateTimeOffset? Parse(string text, DateTimeOffset now)
    {
        if (GoDuration.TryParse(text, out TimeSpan ago, out _))
        {
            return ago > TimeSpan.Zero ? now - ago : null;
        }

        // Go's durations have no days, but a history is kept for days.
        if (text is [.. var number, 'd'] && ushort.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out ushort days))
        {
            return days > 0 ? now.AddDays(-days) : null;
        }

        // The history shows whole seconds, and the time of a version must select that version.
        if (TryParse(text, _wholeSeconds, out DateTimeOffset time))
        {
            return time < now ? time.AddTicks(TimeSpan.TicksPerSecond - 1) : time;
        }

        // An exact format takes at most seven decimals, and other programs print nine.
        bool hasDecimals = text is [_, _, _, _, '-', _, _, '-', _, _, 'T' or ' ', _, _, ':', _, _, ':', _, _, '.', ..];
        bool isValid = hasDecimals
            ? DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out time)
            : TryParse(text, _wholeMinutes, out time);
        return isValid ? time : null;
    }

    private static bool TryParse(string text, string[] formats, out DateTimeOffset time) =>
        DateTimeOffset.TryParseExact(text, formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out time);
}
