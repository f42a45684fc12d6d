using K8sConsul.Agent.Configuration.Schema;

namespace K8sConsul.Agent.Configuration;

/// <summary>The section <c>backup</c>.</summary>
internal sealed partial class RuntimeConfigBuilder
{
    private const int BackupsKeptMax = 10_000;

    private static readonly TimeSpan _backupTimeMin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _backupTimeMax = TimeSpan.FromHours(168);

    private BackupConfig Backup()
    {
        Settings section = _settings.Section("backup");
        var usual = new BackupConfig();
        var config = new BackupConfig
        {
            Folder = Flag("server") ? section.Text("path") ?? string.Empty : string.Empty,
            Interval = BackupTime(section, "interval", usual.Interval),
            Keep = BackupCount(section, "keep", usual.Keep, min: 1),
            KeepDaily = BackupCount(section, "keep_daily", usual.KeepDaily, min: 0),
            CopyCommand = BackupCopyCommand(section),
            CopyTimeout = BackupTime(section, "copy_timeout", usual.CopyTimeout),
        };
        if (config.Folder.Length == 0 && section.Keys.Any())
        {
            _warnings.Add("backup has an effect only on a server, and only with backup.path");
        }

        return config;
    }

    private TimeSpan BackupTime(Settings section, string key, TimeSpan usual)
    {
        if (section.Text(key) is not { } text || !_values.IsDuration($"backup.{key}", text, out TimeSpan duration))
        {
            return usual;
        }

        if (duration < _backupTimeMin || duration > _backupTimeMax)
        {
            Mistakes.Add($"backup.{key} must be between {_backupTimeMin.TotalSeconds}s and {_backupTimeMax.TotalHours}h");
        }

        return duration;
    }

    private int BackupCount(Settings section, string key, int usual, int min)
    {
        int count = Clamped(section.Integer(key) ?? usual);
        if (count < min || count > BackupsKeptMax)
        {
            Mistakes.Add($"backup.{key} must be between {min} and {BackupsKeptMax}");
        }

        return count;
    }

    /// <summary>The errors do not quote the command, which may hold a secret.</summary>
    private string[] BackupCopyCommand(Settings section)
    {
        const string File = BackupConfig.FilePlaceholder;
        string[] command = [.. section.Texts("copy_command")];
        if (command is [var program, .. var arguments]
            && (program.Length == 0 || !Array.Exists(arguments, static argument => argument.Contains(File, StringComparison.Ordinal))))
        {
            Mistakes.Add(
                $"backup.copy_command must list a program and its arguments, one of them with {File}, "
                + $"such as [\"rclone\", \"copy\", \"{File}\", \"remote:bucket\"]");
        }

        if (Array.Exists(command, static word => word.Contains('\0', StringComparison.Ordinal)))
        {
            Mistakes.Add("backup.copy_command contains a null character");
        }

        return command;
    }
}
