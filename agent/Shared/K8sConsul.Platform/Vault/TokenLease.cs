using System.Text.Json;

namespace K8sConsul.Vault;

/// <summary>The lifetime of a token, as Vault last stated it.</summary>
/// <param name="Start">When the request was sent, so that the token is never believed to last longer than it does.</param>
/// <param name="Duration">Zero for a token that does not expire.</param>
/// <param name="FullDuration">What a renewal grants until the token nears its maximum lifetime.</param>
internal sealed record TokenLease(DateTimeOffset Start, TimeSpan Duration, TimeSpan FullDuration, bool IsRenewable)
{
    public DateTimeOffset? End => Duration > TimeSpan.Zero ? Start + Duration : null;

    /// <summary>When to renew or replace the token. The other half of the lease is left for retries.</summary>
    public DateTimeOffset? DueAt { get; init; } = Duration > TimeSpan.Zero ? Start + (Duration / 2) : null;

    /// <summary>Vault never refuses a renewal at the maximum lifetime. It only grants less than before.</summary>
    public bool IsAtMaximum { get; init; }

    public static TokenLease FromLogin(JsonElement auth, DateTimeOffset start) =>
        new(start, auth.Seconds("lease_duration"), auth.Seconds("lease_duration"), auth.Flag("renewable"));

    /// <summary>A token of unknown age is due at once: only a renewal shows whether it is at its maximum.</summary>
    public static TokenLease FromLookup(JsonElement data, DateTimeOffset start)
    {
        bool expires = data.Text("expire_time").Length > 0;
        TimeSpan full = data.Seconds("period") > TimeSpan.Zero ? data.Seconds("period") : data.Seconds("creation_ttl");
        return new(start, expires ? AtLeastASecond(data.Seconds("ttl")) : TimeSpan.Zero, full, data.Flag("renewable"))
        {
            DueAt = expires ? start : null,
        };
    }

    /// <summary>Follows a renewal by another program, such as Vault Agent. Vault counts whole seconds, so less is no renewal.</summary>
    public TokenLease Observed(JsonElement data, DateTimeOffset start)
    {
        TokenLease current = FromLookup(data, start);
        return current.End > End + TimeSpan.FromSeconds(2) ? current : this;
    }

    public TokenLease Renewed(JsonElement auth, DateTimeOffset start)
    {
        TimeSpan granted = AtLeastASecond(auth.Seconds("lease_duration"));
        return new(start, granted, FullDuration, auth.Flag("renewable")) { IsAtMaximum = granted < FullDuration };
    }

    /// <summary>Vault rounds the last moments of a token to zero, which would otherwise mean that it never expires.</summary>
    private static TimeSpan AtLeastASecond(TimeSpan duration) => duration > TimeSpan.Zero ? duration : TimeSpan.FromSeconds(1);
}
