namespace K8sConsul.Agent.Configuration;

/// <summary>The snapshots that a server saves on a schedule.</summary>
public sealed record BackupConfig
{
    /// <summary>Stands for the path of the backup in <see cref="CopyCommand"/>.</summary>
    internal const string FilePlaceholder = "{file}";

    /// <summary>Empty if there are no backups, as on a client agent.</summary>
    public string Folder { get; init; } = string.Empty;

    public TimeSpan Interval { get; init; } = TimeSpan.FromHours(1);

    public int Keep { get; init; } = 24;

    public int KeepDaily { get; init; } = 7;

    /// <summary>A program and its arguments, which may be secrets; or empty.</summary>
    public IReadOnlyList<string> CopyCommand { get; init; } = [];

    public TimeSpan CopyTimeout { get; init; } = TimeSpan.FromMinutes(30);
}
