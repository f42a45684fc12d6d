using K8sConsul.Api;
using K8sConsul.Go;

namespace K8sConsul.Server.Kv;

/// <summary>The TTL of a key, and the age up to which versions are kept.</summary>
internal static class KvDurations
{
    private static readonly TimeSpan _min = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _max = TimeSpan.FromDays(3650);

    /// <param name="name">Names the parameter or field in the error.</param>
    /// <exception cref="ApiRefusedException">400: it is no duration, or is out of range.</exception>
    public static TimeSpan Parse(string name, string text, bool allowsZero = false)
    {
        if (GoDuration.TryParse(text, out TimeSpan duration, out _)
            && ((duration >= _min && duration <= _max) || (allowsZero && duration == TimeSpan.Zero)))
        {
            return duration;
        }

        string zero = allowsZero ? ", or 0s for no limit" : string.Empty;
        throw ApiRefusedException.BadRequest($"Invalid {name} {GoText.Quote(text)}: it must be a duration from 1s to 87600h{zero}");
    }
}
