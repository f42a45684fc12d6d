namespace K8sConsul.Server.Backups;

/// <summary>What the backups need of their server.</summary>
internal interface IBackupSource
{
    /// <summary>How the names of this server's files begin. It waits until the cluster has an ID.</summary>
    Task<string> NameAsync(CancellationToken cancellationToken);

    /// <summary>It changes with the peers.</summary>
    BackupSchedule Schedule(TimeSpan interval);

    /// <summary>Waits until the local state has every write that was acknowledged before the call.</summary>
    /// <returns>Why the local state cannot be saved now, or null.</returns>
    Task<string?> FindObstacleAsync(CancellationToken cancellationToken);

    /// <summary>Writes the state as an archive. It stays on the caller's thread, as long as the writes to the output do.</summary>
    Task WriteAsync(Stream output, CancellationToken cancellationToken);
}
