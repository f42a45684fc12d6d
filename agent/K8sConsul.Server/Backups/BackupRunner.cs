using K8sConsul.Go;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Settings;
using K8sConsul.SnapshotStores;
using K8sConsul.Storage;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Backups;

/// <summary>Saves and prunes backups in one loop, and copies them in another, so that a copy that hangs delays no backup.</summary>
internal sealed partial class BackupRunner(BackupOptions options, IBackupSource source, TimeProvider time, ILogger logger)
{
    /// <summary>The longest time for which a change of the wall clock or of the peers goes unnoticed.</summary>
    private static readonly TimeSpan _checkInterval = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan _obstaclePause = TimeSpan.FromSeconds(1);
    private static readonly ExponentialBackoff _backoff = new(TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(5));

    private readonly WakeSignal _saved = new();

    /// <summary>Makes it one step to choose the file to copy and to claim it. Otherwise that file could be pruned in between.</summary>
    private readonly Lock _gate = new();
    private DateTimeOffset? _beingCopied;

    /// <summary>Null until its files have been read. It is set before <see cref="Saving"/> has a backup.</summary>
    private volatile BackupFolder? _folder;

    public BackupProgress Saving { get; } = new(options.Interval, time);

    public BackupProgress Copying { get; } = new(options.Interval, time);

    public Func<string, DiskSize> MeasureDisk { get; init; } = DiskSize.Measure;

    /// <summary>Null without a copier. While there is nothing to copy, only the saving can be overdue.</summary>
    public BackupReport? ReportCopies()
    {
        if (options.CopyAsync is null)
        {
            return null;
        }

        BackupReport report = Copying.Report();
        return Saving.Newest is { } newest && newest != report.Newest ? report : new BackupReport(report.Newest, false, string.Empty);
    }

    public async Task RunSavesAsync(CancellationToken cancellationToken)
    {
        int failures = 0;
        while (true)
        {
            TimeSpan pause;
            try
            {
                pause = await SaveIfDueAsync(cancellationToken).ConfigureAwait(false);
                failures = 0;
            }
            catch (Exception failure) when (GoErrors.IsFileFailure(failure)
                || failure is StorageException or InvalidDataException or ConsensusException)
            {
                Saving.Failed(failure.Message);
                LogSaveFailed(failure.Message);
                pause = PauseAfter(failures++);
            }

            await Task.Delay(TimerDelay.RoundUp(pause), time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Copies the newest backup. After an outage of the target, that one is worth more than all that were missed.</summary>
    public async Task RunCopiesAsync(BackupCopier copyAsync, CancellationToken cancellationToken)
    {
        int failures = 0;
        while (true)
        {
            if (ClaimNextCopy() is not { } taken)
            {
                await _saved.WaitAsync(limit: null, time, cancellationToken).ConfigureAwait(false);
                continue;
            }

            string path = _folder!.PathOf(taken);
            Copying.Waits("copy_command is still running");
            if (await copyAsync(path, cancellationToken).ConfigureAwait(false) is { } error)
            {
                Copying.Failed(error);
                LogCopyFailed(path, error);
                await Task.Delay(PauseAfter(failures++), time, cancellationToken).ConfigureAwait(false);
                continue;
            }

            failures = 0;
            await MarkCopiedAsync(taken, cancellationToken).ConfigureAwait(false);
            Copying.Reached(taken);
            LogCopied(path);
        }
    }

    /// <returns>The pause until the next call.</returns>
    private async Task<TimeSpan> SaveIfDueAsync(CancellationToken cancellationToken)
    {
        BackupFolder folder = _folder ?? await OpenAsync(cancellationToken).ConfigureAwait(false);
        TimeSpan left = source.Schedule(options.Interval).TimeUntilDue(time.GetUtcNow(), Saving.Newest);
        if (left > TimeSpan.Zero)
        {
            return left < _checkInterval ? left : _checkInterval;
        }

        Saving.Waits("the server has not caught up with a leader");
        if (await source.FindObstacleAsync(cancellationToken).ConfigureAwait(false) is { } obstacle)
        {
            Saving.Waits(obstacle);
            return _obstaclePause;
        }

        Saving.Waits($"the server is still writing a backup to {options.Folder}");
        DateTimeOffset taken = DateTimeOffset.FromUnixTimeSeconds(time.GetUtcNow().ToUnixTimeSeconds());
        VerifiedSnapshot saved = await folder.SaveAsync(taken, source, cancellationToken).ConfigureAwait(false);
        DateTimeOffset? inUse = Publish(taken);
        LogSaved(folder.PathOf(taken), saved.Index, saved.SizeBytes);
        await PruneAsync(folder, taken, inUse, cancellationToken).ConfigureAwait(false);
        return TimeSpan.Zero;
    }

    private Task<int> PruneAsync(BackupFolder folder, DateTimeOffset newest, DateTimeOffset? inUse, CancellationToken cancellationToken)
    {
        Saving.Waits($"the disk of {options.Folder} has not finished a deletion");
        return folder.PruneAsync(newest, inUse, cancellationToken);
    }

    private async Task<BackupFolder> OpenAsync(CancellationToken cancellationToken)
    {
        Saving.Waits("the server has not joined a cluster that has an ID");
        var folder = new BackupFolder(options, await source.NameAsync(cancellationToken).ConfigureAwait(false), MeasureDisk);

        Saving.Waits($"the disk of {options.Folder} does not respond");
        (DateTimeOffset? saved, DateTimeOffset? copied) = await folder.ReadAsync(time.GetUtcNow(), cancellationToken).ConfigureAwait(false);
        _folder = folder;
        Copying.Reached(copied);
        DateTimeOffset? inUse = Publish(saved);

        // Otherwise a lower limit could not free a disk that is too full for the next backup.
        if (saved is { } newest)
        {
            await PruneAsync(folder, newest, inUse, cancellationToken).ConfigureAwait(false);
        }

        return folder;
    }

    /// <returns>The backup that is being copied, if any. Every later copy is of <paramref name="newest"/>.</returns>
    private DateTimeOffset? Publish(DateTimeOffset? newest)
    {
        DateTimeOffset? inUse;
        lock (_gate)
        {
            Saving.Reached(newest);
            inUse = _beingCopied;
        }

        _saved.Wake();
        return inUse;
    }

    private DateTimeOffset? ClaimNextCopy()
    {
        lock (_gate)
        {
            _beingCopied = Saving.Newest == Copying.Newest ? null : Saving.Newest;
            return _beingCopied;
        }
    }

    private async Task MarkCopiedAsync(DateTimeOffset taken, CancellationToken cancellationToken)
    {
        try
        {
            await _folder!.MarkCopiedAsync(taken, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            LogCopyNotMarked(failure.Message);
        }
    }

    private TimeSpan PauseAfter(int failures) => TimeSpan.FromTicks(Math.Min(_backoff.Pause(failures).Ticks, options.Interval.Ticks));

    [LoggerMessage(1560, LogLevel.Information, "saved a backup: file={File} index={Index} bytes={Bytes}")]
    private partial void LogSaved(string file, ulong index, long bytes);

    [LoggerMessage(1561, LogLevel.Warning, "failed to save or prune backups: error={Error}")]
    private partial void LogSaveFailed(string error);

    [LoggerMessage(1562, LogLevel.Information, "copied a backup: file={File}")]
    private partial void LogCopied(string file);

    [LoggerMessage(1563, LogLevel.Warning, "failed to copy a backup: file={File} error={Error}")]
    private partial void LogCopyFailed(string file, string error);

    [LoggerMessage(1564, LogLevel.Warning, "failed to record a copy, so the next start repeats it: error={Error}")]
    private partial void LogCopyNotMarked(string error);
}
