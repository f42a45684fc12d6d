using System.Buffers.Binary;
using System.Globalization;

namespace K8sConsul.Mesh.Serialization;

/// <summary>Go's <c>time.Time</c> as RFC 3339 text and in binary: a version, seconds since year 1, nanoseconds, the zone offset.</summary>
internal static class GoTimestamp
{
    private const int Length = 15;
    private const int HourStart = 11;

    /// <summary>The fraction has no trailing zeros. A custom pattern would do that too, but is several times slower.</summary>
    public static string Format(DateTimeOffset time) =>
        string.Concat(time.UtcDateTime.ToString("O", CultureInfo.InvariantCulture).AsSpan(..^1).TrimEnd('0').TrimEnd('.'), "Z");

    public static bool TryParse(string text, out DateTimeOffset time)
    {
        // Without a date, the parser would read the clock. The hour 24 is refused by Go, and by the replicas of earlier releases.
        time = default;
        return text is [_, _, _, _, '-', _, _, '-', _, _, 'T', ..]
            && !text.AsSpan(HourStart).TrimStart().StartsWith("24", StringComparison.Ordinal)
            && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out time);
    }

    public static byte[] Encode(DateTimeOffset time)
    {
        const short Utc = -1;
        (long seconds, long ticks) = Math.DivRem(time.UtcTicks, TimeSpan.TicksPerSecond);
        byte[] bytes = new byte[Length];
        bytes[0] = 1;
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(1), seconds);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(9), (int)(ticks * TimeSpan.NanosecondsPerTick));
        BinaryPrimitives.WriteInt16BigEndian(bytes.AsSpan(13), Utc);
        return bytes;
    }

    public static bool TryDecode(ReadOnlySpan<byte> bytes, out DateTimeOffset time)
    {
        time = default;
        if (bytes.Length != Length || bytes[0] != 1)
        {
            return false;
        }

        long seconds = BinaryPrimitives.ReadInt64BigEndian(bytes[1..]);
        uint nanoseconds = BinaryPrimitives.ReadUInt32BigEndian(bytes[9..]);
        if (seconds < 0 || seconds > DateTimeOffset.MaxValue.UtcTicks / TimeSpan.TicksPerSecond || nanoseconds >= 1_000_000_000)
        {
            return false;
        }

        time = new DateTimeOffset((seconds * TimeSpan.TicksPerSecond) + (nanoseconds / TimeSpan.NanosecondsPerTick), TimeSpan.Zero);
        return true;
    }
}
