namespace K8sConsul.Server.Relaying;

/// <summary>The response of <c>/v1/operator/migration/locks</c>: what our leader knows about locks, and no snapshot has.</summary>
/// <param name="SessionAges">By session, the time since this leader relayed its creation or its latest renewal.</param>
/// <param name="LockDelays">By key, what remains of a lock delay at our servers.</param>
public sealed record LockEvidence(Dictionary<string, TimeSpan> SessionAges, Dictionary<string, TimeSpan> LockDelays)
{
    /// <summary>What follows <c>/v1/</c>.</summary>
    public const string Path = MigrationStatus.Path + "/locks";
}

/// <summary>The optional body of <c>/v1/operator/migration/commit</c>. Release 2.4 ignores it.</summary>
/// <param name="EndedSessions">The sessions of the copy that must end before it is used.</param>
public sealed record CommitRequest(List<string> EndedSessions)
{
    /// <summary>It keeps the body within the default limit of a request.</summary>
    public const int SessionsMax = 8192;
}
