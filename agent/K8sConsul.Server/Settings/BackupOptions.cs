namespace K8sConsul.Server.Settings;

/// <summary>Copies one backup off the server.</summary>
/// <param name="path">Absolute.</param>
/// <returns>Why it failed, without secrets; null if the copy is complete.</returns>
public delegate Task<string?> BackupCopier(string path, CancellationToken cancellationToken);

/// <summary>The scheduled backups of a server (<c>backup</c>).</summary>
/// <param name="Folder">Absolute.</param>
/// <param name="Interval">At least a second.</param>
/// <param name="Keep">How many of the newest files are kept; at least 1.</param>
/// <param name="KeepDaily">For how many days the last file of each is kept too.</param>
public sealed record BackupOptions(string Folder, TimeSpan Interval, int Keep, int KeepDaily)
{
    /// <summary>When this is null, the files stay on this server.</summary>
    public BackupCopier? CopyAsync { get; init; }
}
