using System.Globalization;
using K8sConsul.Go;

namespace K8sConsul.Template.Functions;

/// <summary>Sprig's functions for dates and durations.</summary>
internal static class SprigDates
{
    private const long UnixSecondsMin = -62_135_596_800;
    private const long UnixSecondsMax = 253_402_300_799;

    public static void AddTo(TemplateFunctions functions, FunctionHost host)
    {
        functions
            .Add("toDate", (string layout, string text) => (object?)ToDate(layout, text, host.LocalZone))
            .Add("mustToDate", (string layout, string text) => (object?)GoTimeReader.Read(layout, text, host.LocalZone))
            .Add("duration", (object? seconds) => new GoDuration(unchecked(Seconds(seconds) * 1_000_000_000)).ToString());
        if (host.Clock is not { } clock)
        {
            return;
        }

        functions
            .Add("ago", (object? date) => RoundToSeconds(clock() - TimeOf(date, clock).Time).ToString())
            .Add("durationRound", (object? span) => DurationRound.Of(span, clock()))
            .Add("unixEpoch", (object? date) => TimeOf(date, clock).Time.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture))
            .Add<string, object?, object?>("mustDateModify", Modify)
            .Add<string, object?, object?>("must_date_modify", Modify);

        object? Modify(string change, object? date) => Add(change, TimeOf(date, clock));
    }

    /// <summary>As in Sprig, only a string or an int64 counts. Any other value, also an int, is zero.</summary>
    private static long Seconds(object? seconds) => seconds switch
    {
        string text => GoNumber.ParseDecimalInt(text, out long parsed) == NumberOutcome.Parsed ? parsed : 0,
        long whole => whole,
        _ => 0,
    };

    /// <summary>A duration holds about 292 years. A longer span gives the limit, as in Go.</summary>
    private static GoDuration RoundToSeconds(TimeSpan span)
    {
        double nanoseconds = Math.Round(span.TotalSeconds, MidpointRounding.AwayFromZero) * 1e9;
        if (Math.Abs(nanoseconds) >= long.MaxValue)
        {
            return new GoDuration(nanoseconds > 0 ? long.MaxValue : long.MinValue);
        }

        return new GoDuration((long)Math.Round(span.TotalSeconds, MidpointRounding.AwayFromZero) * 1_000_000_000);
    }

    /// <summary>Takes a time, or the seconds since 1970. Any other value means the current time.</summary>
    private static GoTime TimeOf(object? date, Func<DateTimeOffset> clock)
    {
        if (date is GoTime time)
        {
            return time;
        }

        if (GoData.TypeOf(date) is not { IsSigned: true })
        {
            return GoTime.Local(clock());
        }

        long seconds = GoData.Signed(date);
        return seconds is >= UnixSecondsMin and <= UnixSecondsMax
            ? GoTime.Utc(DateTimeOffset.FromUnixTimeSeconds(seconds))
            : throw GoTime.OutOfRange();
    }

    /// <summary>A text that does not match the layout gives Go's zero time. A year before 1 is an error.</summary>
    private static GoTime ToDate(string layout, string text, TimeZoneInfo localZone) =>
        GoTimeReader.TryRead(layout, text, localZone) ?? GoTime.Utc(DateTimeOffset.MinValue);

    private static GoTime Add(string change, GoTime time)
    {
        if (!GoDuration.TryParse(change, out GoDuration duration, out string error))
        {
            throw new TemplateFunctionException(error);
        }

        // The margin of one day keeps the local time in range, whatever its offset is.
        long ticks = time.Time.UtcTicks + (duration.Nanoseconds / 100);
        if (ticks <= TimeSpan.TicksPerDay || ticks >= DateTimeOffset.MaxValue.UtcTicks - TimeSpan.TicksPerDay)
        {
            throw GoTime.OutOfRange();
        }

        return new GoTime(new DateTimeOffset(ticks, TimeSpan.Zero).ToOffset(time.Time.Offset), time.ZoneName);
    }
}
