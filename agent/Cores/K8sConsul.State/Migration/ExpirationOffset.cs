using System.Buffers.Binary;
using K8sConsul.State.Acl;

namespace K8sConsul.State.Migration;

/// <summary>
/// Converts the time zone of a token's expiration time. Consul stores it within Go's binary time. Our times are always in UTC, as earlier
/// releases wrote them, so a token has a field for it.
/// </summary>
public static class ExpirationOffset
{
    internal const string Field = nameof(TokenRecord.ExpirationOffsetMinutes);

    /// <summary>Go's binary time is a version byte, the seconds, the nanoseconds, and then the minutes east of UTC.</summary>
    private const int MinutesPosition = 13;

    private const int TimeBytes = MinutesPosition + sizeof(short);

    /// <summary>Stands for UTC itself.</summary>
    private const short UtcMinutes = -1;

    /// <returns>Whether the token has an offset, which is now in our field.</returns>
    internal static bool Import(Fields token)
    {
        if (TimeOf(token) is not { } time)
        {
            return false;
        }

        short minutes = BinaryPrimitives.ReadInt16BigEndian(time.AsSpan(MinutesPosition));
        if (minutes is 0 or UtcMinutes)
        {
            return false;
        }

        token[Field] = (long)minutes;
        return true;
    }

    /// <summary>Moves the offset from our field into the time.</summary>
    public static void Export(Fields token)
    {
        if (TimeOf(token) is { } time && token[Field] is long minutes and >= short.MinValue and <= short.MaxValue)
        {
            BinaryPrimitives.WriteInt16BigEndian(time.AsSpan(MinutesPosition), (short)minutes);
        }

        token.Remove(Field);
    }

    private static byte[]? TimeOf(Fields token) =>
        token[nameof(TokenRecord.ExpirationTime)] is byte[] { Length: TimeBytes } time ? time : null;
}
