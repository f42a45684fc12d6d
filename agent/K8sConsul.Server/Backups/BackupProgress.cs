namespace K8sConsul.Server.Backups;

/// <summary>What has become of saving, or of copying. One loop changes it, and any thread may read it without waiting for a disk.</summary>
internal sealed class BackupProgress(TimeSpan interval, TimeProvider time)
{
    private readonly long _started = time.GetTimestamp();
    private volatile Facts _facts = new(Newest: null, Error: string.Empty, Delay: string.Empty);

    public DateTimeOffset? Newest => _facts.Newest;

    /// <summary>Without a backup it counts from the start, so that an alert on the age fires then too.</summary>
    public TimeSpan Age => time.GetUtcNow() - Newest ?? time.GetElapsedTime(_started);

    /// <param name="newest">When the backup was taken; null if there is none yet.</param>
    public void Reached(DateTimeOffset? newest) => _facts = new Facts(newest, string.Empty, string.Empty);

    public void Failed(string error) => _facts = _facts with { Error = error };

    /// <summary>States what the loop waits for. That is no failure, and is reported only when the backup is overdue.</summary>
    public void Waits(string delay) => _facts = _facts with { Delay = delay };

    public BackupReport Report()
    {
        Facts facts = _facts;
        bool hasFailed = facts.Error.Length > 0;
        bool isOverdue = BackupSchedule.IsOverdue(interval, time.GetUtcNow() - facts.Newest, time.GetElapsedTime(_started), hasFailed);
        return new BackupReport(facts.Newest, isOverdue, isOverdue && !hasFailed ? facts.Delay : facts.Error);
    }

    private sealed record Facts(DateTimeOffset? Newest, string Error, string Delay);
}
