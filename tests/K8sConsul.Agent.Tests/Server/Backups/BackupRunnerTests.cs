using System.Collections.Concurrent;
using System.Security.Cryptography;
using K8sConsul.Contracts.Model;
using K8sConsul.Contracts.Snapshot;
using K8sConsul.Server.Backups;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Settings;
using K8sConsul.SnapshotStores;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Backups;

/// <summary>
/// Goal: no fault loses a good backup, and the report says why one is missing. Method: the loops save each minute to a real folder, on a
/// manual clock. A backup is named by its minute.
/// </summary>
public sealed class BackupRunnerTests : IAsyncDisposable, IBackupSource
{
    private const string Name = "s1-0a";

    private static readonly TimeSpan _minute = TimeSpan.FromMinutes(1);
    private static readonly DateTimeOffset _start = new(2026, 3, 20, 10, 0, 0, TimeSpan.Zero);
    private static readonly DiskSize _roomy = new(1L << 30, 1L << 29);

    private readonly ManualTime _time = new(_start);
    private readonly DirectoryInfo _site = Directory.CreateTempSubdirectory("backups-");
    private readonly ConcurrentQueue<string> _copied = new();
    private readonly ConcurrentQueue<DiskSize> _nextSizes = new();
    private CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private BackupRunner _runner = null!;
    private volatile DiskSize _disk = _roomy;
    private volatile string? _obstacle;
    private volatile bool _wroteOnPool;
    private volatile Func<Stream, CancellationToken, Task>? _write;
    private volatile Func<CancellationToken, Task<string?>>? _copy;

    private string Folder => Path.Combine(_site.FullName, "below", "backups");

    [Fact]
    public async Task Backups_are_private_and_only_the_own_old_ones_are_pruned()
    {
        await StartAsync();
        string[] others = [FileOf(-9, "s1-0b"), FileOf(-9, "s2-0a"), FileOf(-9, "s1-0a-2"), Path.Combine(Folder, "s1-0a-notes.txt")];
        Array.ForEach(others, static path => File.WriteAllText(path, "not ours"));

        await PassAsync(60, 60, 60);

        Assert.Equal([2, 3], Saved());
        Assert.All(others, static path => Assert.True(File.Exists(path)));
        Assert.Equal(new BackupReport(At(3), IsOverdue: false, string.Empty), _runner.Saving.Report());
        Assert.False(_wroteOnPool);
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(FileOf(3)));
        }
    }

    [Fact]
    public async Task A_full_disk_keeps_the_backups_and_becomes_a_problem_after_two_intervals()
    {
        await StartAsync();
        await PassAsync(60);
        _disk = _roomy with { FreeBytes = _roomy.LowBytes };

        await PassAsync(60, 10, 20);
        string error = $"the disk of {Folder} is too full: a backup would leave less than 102 MiB free";
        Assert.Equal(new BackupReport(At(1), IsOverdue: false, error), _runner.Saving.Report());

        await PassAsync(40);
        Assert.Equal(new BackupReport(At(1), IsOverdue: true, error), _runner.Saving.Report());
        Assert.Equal([0, 1], Saved());

        _disk = _roomy;
        await PassAsync(60);
        Assert.Equal(new BackupReport(_time.GetUtcNow(), IsOverdue: false, string.Empty), _runner.Saving.Report());
    }

    [Fact]
    public async Task A_lower_limit_frees_a_disk_that_is_too_full_for_another_backup()
    {
        await StartAsync(keep: 3);
        await PassAsync(60, 60);
        await _stop.EndAsync(_running);
        _disk = _roomy with { FreeBytes = _roomy.LowBytes };

        await StartAsync(keep: 1);

        Assert.Equal([2], Saved());
    }

    [Fact]
    public async Task A_backup_gives_up_when_the_disk_fills_meanwhile()
    {
        await StartAsync();
        _write = static (output, stop) => WriteArchiveAsync(output, 3 << 20, stop);
        _nextSizes.Enqueue(_roomy);
        _disk = _roomy with { FreeBytes = _roomy.LowBytes };

        await PassAsync(60);

        Assert.Contains("is too full", _runner.Saving.Report().Error, StringComparison.Ordinal);
        Assert.Equal([FileOf(0)], Directory.GetFiles(Folder));
    }

    [Fact]
    public async Task A_file_that_fails_its_verification_replaces_nothing()
    {
        await StartAsync(keep: 1);
        _write = static (output, stop) => output.WriteAsync("no archive"u8.ToArray(), stop).AsTask();

        await PassAsync(60);

        Assert.Contains("failed to decompress snapshot", _runner.Saving.Report().Error, StringComparison.Ordinal);
        Assert.Equal([FileOf(0)], Directory.GetFiles(Folder));
    }

    [Fact]
    public async Task A_restart_keeps_the_schedule_and_removes_what_a_kill_has_left()
    {
        _copy = static _ => Task.FromResult<string?>(null);
        await StartAsync();
        await UntilCopiedAsync(0);
        await _stop.EndAsync(_running);
        await File.WriteAllTextAsync(Path.Combine(Folder, $".{Name}.part"), "half", TestContext.Current.CancellationToken);
        _time.Advance(TimeSpan.FromSeconds(45));

        await StartAsync();
        Assert.Equal((At(0), At(0)), (_runner.Saving.Newest, _runner.Copying.Newest));
        await PassAsync(15);
        await UntilCopiedAsync(1);

        Assert.Equal([0, 1], Saved());
        Assert.Equal([FileOf(0), FileOf(1)], _copied);
        Assert.Empty(Directory.GetFiles(Folder, "*.part"));
    }

    [Fact]
    public async Task A_disk_that_hangs_is_reported_and_does_not_hold_up_the_stop()
    {
        await StartAsync();
        var writing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _write = (_, _) =>
        {
            writing.SetResult();
            return new TaskCompletionSource().Task;
        };

        await _time.AdvanceWhenArmedAsync(_minute);
        await writing.Task.InTimeAsync();
        _time.Advance(2 * _minute);

        string delay = $"the server is still writing a backup to {Folder}";
        Assert.Equal(new BackupReport(At(0), IsOverdue: true, delay), _runner.Saving.Report());
        await _stop.EndAsync(_running);
        Assert.Equal([0], Saved());
    }

    [Fact]
    public async Task A_copy_that_hangs_delays_no_backup_and_keeps_its_file()
    {
        var ended = new TaskCompletionSource<string?>();
        _copy = ended.Task.WaitAsync;
        await StartAsync(keep: 1);
        await Eventually.TrueAsync(() => !_copied.IsEmpty, "the copy has begun");

        await PassAsync(60, 60, 60);
        Assert.Equal([0, 3], Saved());
        Assert.Equal(new BackupReport(Newest: null, IsOverdue: true, "copy_command is still running"), _runner.ReportCopies());

        ended.SetResult(null);
        await UntilCopiedAsync(3);
        Assert.Equal([FileOf(0), FileOf(3)], _copied);
        Assert.Equal(new BackupReport(At(3), IsOverdue: false, string.Empty), _runner.ReportCopies());
    }

    [Fact]
    public async Task A_failed_copy_is_repeated()
    {
        _copy = static _ => Task.FromResult<string?>("no bucket");
        await StartAsync();
        await Eventually.TrueAsync(() => _runner.ReportCopies()!.IsOverdue, "the first copy has failed");
        Assert.Equal("no bucket", _runner.ReportCopies()!.Error);

        _copy = static _ => Task.FromResult<string?>(null);
        await _time.AdvanceWhenArmedAsync(TimeSpan.FromSeconds(10));

        await UntilCopiedAsync(0);
    }

    [Fact]
    public async Task A_state_that_must_not_be_saved_is_skipped_and_explained_only_when_a_backup_is_overdue()
    {
        _obstacle = "quarantined";
        await StartAsync();
        Assert.Equal(new BackupReport(Newest: null, IsOverdue: false, string.Empty), _runner.Saving.Report());

        _time.Advance(3 * _minute);
        await UntilIdleAsync();
        Assert.Equal(new BackupReport(Newest: null, IsOverdue: true, "quarantined"), _runner.Saving.Report());
        Assert.Equal(3 * _minute, _runner.Saving.Age);
        Assert.Empty(Saved());
    }

    [Fact]
    public async Task A_folder_that_cannot_be_created_is_a_problem_at_once()
    {
        string file = Path.GetDirectoryName(Folder)!;
        await File.WriteAllTextAsync(file, "in the way", TestContext.Current.CancellationToken);
        await StartAsync();
        Assert.True(_runner.Saving.Report() is { IsOverdue: true, Error.Length: > 0 });

        File.Delete(file);
        await PassAsync(10);
        Assert.Equal([0], Saved());
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.EndAsync(_running);
        _stop.Dispose();
        _site.Delete(recursive: true);
    }

    Task<string> IBackupSource.NameAsync(CancellationToken cancellationToken) => Task.FromResult(Name);

    BackupSchedule IBackupSource.Schedule(TimeSpan interval) => new(interval, Rank: 0, Servers: 1);

    Task<string?> IBackupSource.FindObstacleAsync(CancellationToken cancellationToken) => Task.FromResult(_obstacle);

    async Task IBackupSource.WriteAsync(Stream output, CancellationToken cancellationToken)
    {
        await (_write?.Invoke(output, cancellationToken) ?? WriteArchiveAsync(output, 200_000, cancellationToken));
        _wroteOnPool |= Thread.CurrentThread.IsThreadPoolThread;
    }

    private static async Task WriteArchiveAsync(Stream output, int bytes, CancellationToken cancellationToken)
    {
        using var state = new MemoryStream(RandomNumberGenerator.GetBytes(bytes));
        await SnapshotArchiveWriter.WriteAsync(output, new SnapshotMeta { Index = 7, Size = bytes }, state, _start, cancellationToken);
    }

    private static DateTimeOffset At(int minute) => _start.AddMinutes(minute);

    private string FileOf(int minute, string backup = Name) => Path.Combine(Folder, SnapshotName.OfBackup(backup, At(minute).UtcDateTime));

    private async Task StartAsync(int keep = 2)
    {
        _stop.Dispose();
        _stop = new CancellationTokenSource();
        var options = new BackupOptions(Folder, _minute, keep, KeepDaily: 0) { CopyAsync = _copy is null ? null : CopyAsync };
        _runner = new BackupRunner(options, this, _time, NullLogger.Instance)
        {
            MeasureDisk = _ => _nextSizes.TryDequeue(out DiskSize? size) ? size : _disk,
        };
        _running = Task.WhenAll(
            _runner.RunSavesAsync(_stop.Token), _copy is null ? Task.CompletedTask : _runner.RunCopiesAsync(CopyAsync, _stop.Token));
        await UntilIdleAsync();
    }

    private Task<string?> CopyAsync(string path, CancellationToken cancellationToken)
    {
        _copied.Enqueue(path);
        return _copy!(cancellationToken);
    }

    /// <summary>Lets these pauses of the loop pass, and waits for the one after them.</summary>
    private async Task PassAsync(params int[] seconds)
    {
        foreach (int pause in seconds)
        {
            await _time.AdvanceWhenArmedAsync(TimeSpan.FromSeconds(pause));
        }

        await UntilIdleAsync();
    }

    private Task UntilIdleAsync() => Eventually.TrueAsync(() => _time.Armed > 0, "the loop pauses");

    private Task UntilCopiedAsync(int minute) => Eventually.TrueAsync(() => _runner.Copying.Newest == At(minute), $"{minute} is copied");

    /// <returns>The minutes of the backups, each of which is verified.</returns>
    private List<int> Saved()
    {
        List<int> minutes = [];
        foreach (string path in Directory.GetFiles(Folder).Order(StringComparer.Ordinal))
        {
            if (SnapshotName.TimeOf(Path.GetFileName(path), Name) is { } taken)
            {
                using FileStream file = File.OpenRead(path);
                SnapshotFiles.Verify(file, path);
                minutes.Add((int)(taken - _start.UtcDateTime).TotalMinutes);
            }
        }

        return minutes;
    }
}
