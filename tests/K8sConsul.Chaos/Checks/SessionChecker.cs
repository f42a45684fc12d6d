namespace K8sConsul.Chaos.Checks;

/// <summary>Judges the expiry of a session. A slow request can hide a violation, but cannot cause one.</summary>
internal static class SessionChecker
{
    /// <summary>
    /// Until when the owner may rely on the session: one TTL after it sent its last timely renewal. A renewal that is acknowledged after
    /// that time promises nothing, because the leader may already have proposed the end of the session.
    /// </summary>
    public static TimeSpan GuaranteedUntil(TimeSpan ttl, IReadOnlyList<(TimeSpan Invoked, TimeSpan Returned)> renewals)
    {
        TimeSpan until = renewals[0].Invoked + ttl;
        foreach ((TimeSpan invoked, TimeSpan returned) in renewals.Skip(1))
        {
            if (returned < until)
            {
                until = invoked + ttl;
            }
        }

        return until;
    }

    public static string? CheckNotEarly(SessionHistory session)
    {
        TimeSpan until = GuaranteedUntil(session.Ttl, session.Renewals);
        if (session.FoundGone is not { } gone || gone >= until)
        {
            return null;
        }

        return $"{Describe(session, until)}, and was gone at {gone.TotalSeconds:0.000} s";
    }

    public static string? CheckExpired(SessionHistory session) =>
        session.FoundGone is null ? $"{Describe(session, GuaranteedUntil(session.Ttl, session.Renewals))}, and never expired" : null;

    private static string Describe(SessionHistory session, TimeSpan until) =>
        $"session {session.Id} with a TTL of {session.Ttl.TotalSeconds:0} s was renewed at {(until - session.Ttl).TotalSeconds:0.000} s";
}
