namespace K8sConsul.Outside;

/// <summary>When a <see cref="CachedDocument{T}"/> is fetched again. The defaults suit the signing keys of an identity provider.</summary>
public sealed record DocumentSchedule
{
    /// <summary>A younger copy is used without a request. So a key that the service has withdrawn counts for this long.</summary>
    public TimeSpan FreshFor { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>An older copy is not used, even while the service is down.</summary>
    public TimeSpan UsableFor { get; init; } = TimeSpan.FromHours(24);

    /// <summary>For how long after its start a fetch delays the callers that have a usable copy.</summary>
    public TimeSpan WaitMax { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// A fetch that starts within this time after a failed one delays no caller that has a usable copy. An older failure says nothing
    /// about the service.
    /// </summary>
    public TimeSpan FailureRecentFor { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The pause after a failed fetch while there is a usable copy.</summary>
    public TimeSpan PauseWithCopy { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The pause after a failed fetch while there is no usable copy. All callers fail during it.</summary>
    public TimeSpan PauseWithoutCopy { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Callers can force <see cref="RefreshBurst"/> fetches at once, and after that one in this interval.</summary>
    public TimeSpan RefreshInterval { get; init; } = TimeSpan.FromSeconds(10);

    public int RefreshBurst { get; init; } = 2;
}
