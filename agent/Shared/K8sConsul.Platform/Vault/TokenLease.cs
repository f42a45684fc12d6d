using System.Text.Json;

namespace K8sConsul.Vault;

/// <summary>The lifetime of a token, as Vault last stated it.</summary>
/// <param name="Start">When the request was sent, so that the token is never believed to last longer than it does.</param>
/// <param name="Duration">Zero for a token that does not expire.</param>
/// <param name="LastGrant">What Vault granted at the last renewal, or at the token's creation.</param>
internal sealed record TokenLease(DateTimeOffset Start, TimeSpan Duration, TimeSpan LastGrant, bool IsRenewable)
{
    /// <summary>Vault counts whole seconds. After this time, a token at its maximum lifetime is sure to get less again.</summary>
    private static readonly TimeSpan _confirmationDelay = TimeSpan.FromSeconds(3);

    public DateTimeOffset? End => Duration > TimeSpan.Zero ? Start + Duration : null;

    /// <summary>When to renew or replace the token. The other half of the lease is left for retries.</summary>
    public DateTimeOffset? DueAt { get; init; } = Duration > TimeSpan.Zero ? Start + (Duration / 2) : null;

    /// <summary>
    /// Vault refuses no renewal at the maximum lifetime: it grants less each time. One shorter grant proves nothing, because a role's
    /// period may have been lowered, or may exceed <c>max_lease_ttl</c>.
    /// </summary>
    public bool IsAtMaximum { get; private init; }

    /// <summary>The last grant was shorter than the one before it.</summary>
    private bool HasShrunk { get; init; }

    public static TokenLease FromLogin(JsonElement auth, DateTimeOffset start) =>
        new(start, auth.Seconds("lease_duration"), auth.Seconds("lease_duration"), auth.Flag("renewable"));

    /// <summary>A token of unknown age is due at once: only renewals show whether it is at its maximum.</summary>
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

        // A grant cannot fall below one second.
        bool hasShrunk = granted < LastGrant || (HasShrunk && granted <= TimeSpan.FromSeconds(1));
        var renewed = new TokenLease(start, granted, granted, auth.Flag("renewable"))
        {
            HasShrunk = hasShrunk,
            IsAtMaximum = hasShrunk && HasShrunk,
        };
        bool isInDoubt = hasShrunk && !renewed.IsAtMaximum;
        return isInDoubt && start + _confirmationDelay < renewed.DueAt ? renewed with { DueAt = start + _confirmationDelay } : renewed;
    }

    /// <summary>Vault rounds the last moments of a token to zero, which would otherwise mean that it never expires.</summary>
    private static TimeSpan AtLeastASecond(TimeSpan duration) => duration > TimeSpan.Zero ? duration : TimeSpan.FromSeconds(1);
}
