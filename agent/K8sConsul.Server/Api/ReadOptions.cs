using System.Globalization;
using K8sConsul.Clustering.Serving;
using K8sConsul.Go;

namespace K8sConsul.Api;

/// <summary>How fresh the data of a read must be.</summary>
public enum Consistency
{
    /// <summary>As fresh as the leader's state. The leader relies on its lease instead of contacting a quorum.</summary>
    Default,

    /// <summary>A quorum confirms the leadership before the read.</summary>
    Consistent,

    /// <summary>The current state of the server that received the request, however old it is.</summary>
    Stale,
}

/// <summary>The parameters that every read understands.</summary>
/// <param name="MinIndex">Block until the index is above this; 0 does not block.</param>
/// <param name="Wait">How long to block, without jitter; zero means the default.</param>
/// <param name="MaxStale">With <see cref="Consistency.Stale"/>: if the data is older, the read is repeated in default mode.</param>
public readonly record struct ReadOptions(ulong MinIndex, TimeSpan Wait, Consistency Consistency, TimeSpan MaxStale)
{
    /// <summary>Whether data of this age is fresh enough.</summary>
    public bool Allows(TimeSpan age) => MaxStale <= TimeSpan.Zero || age <= MaxStale;

    /// <summary>Returns what a read in this consistency mode needs of a server.</summary>
    public Need NeedOf(bool mayBlock) => Consistency switch
    {
        Consistency.Stale => mayBlock ? Need.StaleWatch : Need.StaleRead,
        Consistency.Consistent => Need.ConsistentRead,
        _ => Need.DefaultRead,
    };

    /// <exception cref="ApiRefusedException">A parameter is invalid. The message is Consul's.</exception>
    public static ReadOptions Parse(ApiRequest request)
    {
        if (request.Options is { } known)
        {
            return known;
        }

        _ = CacheControl.Parse(request);
        ulong minIndex = ParseIndex(request.Query["index"]);
        TimeSpan wait = ParseWait(request.Query["wait"]);
        ReadOptions options = ParseConsistency(request.Query) with { MinIndex = minIndex, Wait = wait };
        request.Options = options;
        return options;
    }

    /// <summary>Parses only the parameters that select the consistency mode.</summary>
    /// <exception cref="ApiRefusedException">A parameter is invalid. The message is Consul's.</exception>
    public static ReadOptions ParseConsistency(ApiQuery query)
    {
        ReadOptions options = default;
        bool stale = query.Has("stale");
        if (query["max_stale"] is { Length: > 0 } age)
        {
            if (!GoDuration.TryParse(age, out GoDuration maxStale, out _))
            {
                throw ApiRefusedException.BadRequest($"Invalid max_stale value {GoText.Quote(age)}");
            }

            options = options with { MaxStale = TimeSpan.FromTicks(maxStale.Nanoseconds / TimeSpan.NanosecondsPerTick) };
            stale |= options.MaxStale > TimeSpan.Zero;
        }

        bool consistent = query.Has("consistent");
        if (stale && consistent)
        {
            throw ApiRefusedException.BadRequest("Cannot specify ?stale with ?consistent, conflicting semantics.");
        }

        if (consistent && query.Has("cached"))
        {
            throw ApiRefusedException.BadRequest("Cannot specify ?cached with ?consistent, conflicting semantics.");
        }

        return options with
        {
            Consistency = stale ? Consistency.Stale : consistent ? Consistency.Consistent : Consistency.Default,
        };
    }

    private static ulong ParseIndex(string text)
    {
        if (text.Length == 0)
        {
            return 0;
        }

        return ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong index)
            ? index
            : throw ApiRefusedException.BadRequest("Invalid index");
    }

    private static TimeSpan ParseWait(string text)
    {
        if (text.Length == 0)
        {
            return TimeSpan.Zero;
        }

        return GoDuration.TryParse(text, out GoDuration wait, out _)
            ? TimeSpan.FromTicks(wait.Nanoseconds / TimeSpan.NanosecondsPerTick)
            : throw ApiRefusedException.BadRequest("Invalid wait time");
    }
}
