namespace K8sConsul.Extensions.Leadership;

/// <summary>
/// The timing of a leader election. After a crash of the leader, the next one starts within twice the TTL plus the lock delay.
/// </summary>
public sealed class LeaderElectionOptions
{
    /// <summary>The TTL of the session that holds the lock, from 10 seconds to 24 hours. Default: 15 seconds.</summary>
    public TimeSpan SessionTtl { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The time for which nobody gets the lock after its session has ended without releasing it. The former leader has this long to stop.
    /// From 1 to 60 seconds. Default: 15 seconds.
    /// </summary>
    public TimeSpan LockDelay { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>The value of the key while this instance leads, for others to read. Default: the machine's name.</summary>
    public string Identity { get; set; } = Environment.MachineName;

    /// <summary>
    /// Whether this instance logs the exception of a failed task, releases the lock, and competes again after a pause that grows from
    /// a second to a minute. By default, the failure stops the application, and an <see cref="Environment.ExitCode"/> of 0 becomes 1.
    /// </summary>
    public bool RetryOnFailure { get; set; }

    internal void Check()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(SessionTtl, TimeSpan.FromSeconds(10));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(SessionTtl, TimeSpan.FromHours(24));
        ArgumentOutOfRangeException.ThrowIfLessThan(LockDelay, TimeSpan.FromSeconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(LockDelay, TimeSpan.FromSeconds(60));
        ArgumentNullException.ThrowIfNull(Identity);
    }
}
