using System.Globalization;
using K8sConsul.Api.Memory;
using K8sConsul.Posix;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Settings;
using K8sConsul.SnapshotStores;
using K8sConsul.Storage;
using K8sConsul.Timing;

namespace K8sConsul.Server.Backups;

/// <summary>The files of one server in <c>backup.path</c>. It touches no others. All work runs away from the thread pool.</summary>
/// <param name="backup">How their names begin.</param>
internal sealed class BackupFolder(BackupOptions options, string backup, Func<string, DiskSize> measure)
{
    /// <summary>The free space is measured again after so many bytes, because Raft's log may share the disk.</summary>
    private const long MeasuredStepBytes = 1 << 20;

    private readonly FolderStore _store = new(options.Folder);

    /// <summary>Has the name of the newest file that was copied, so that a restart neither repeats nor forgets a copy.</summary>
    private string CopyMarker => Path.Combine(options.Folder, $".{backup}.copied");

    private SnapshotFiles Files => new(_store) { Create = static (path, how) => FileModes.Open(path, how, FileModes.OwnerOnly) };

    public string PathOf(DateTimeOffset taken) => Path.Combine(options.Folder, NameOf(taken));

    /// <summary>Finds the times of the newest backup up to <paramref name="now"/>, and of the newest that was copied.</summary>
    public Task<(DateTimeOffset? Saved, DateTimeOffset? Copied)> ReadAsync(DateTimeOffset now, CancellationToken cancellationToken) =>
        OnOwnThreadAsync<(DateTimeOffset?, DateTimeOffset?)>(
            async () =>
            {
                Create();
                IReadOnlyList<ListedSnapshot> files = await Files.ListAsync(backup, cancellationToken).ConfigureAwait(false);
                return (files.FirstOrDefault(file => file.Time <= now.UtcDateTime)?.Time, ReadCopyMarker());
            },
            cancellationToken);

    /// <summary>When it returns, the file is verified and durable. When it fails, the other files are unchanged.</summary>
    public Task<VerifiedSnapshot> SaveAsync(DateTimeOffset taken, IBackupSource source, CancellationToken cancellationToken) =>
        OnOwnThreadAsync(
            async () =>
            {
                Create();
                VerifiedSnapshot saved = await Files
                    .SaveAsync(NameOf(taken), $".{backup}.part", file => WriteAsync(source, file, cancellationToken), cancellationToken)
                    .ConfigureAwait(false);
                PhysicalFileSystem.Instance.FlushDirectory(options.Folder);
                return saved;
            },
            cancellationToken);

    /// <param name="saved">The time of the newest backup.</param>
    /// <param name="inUse">The time of one that is being copied, and therefore stays.</param>
    /// <returns>How many files were deleted.</returns>
    public Task<int> PruneAsync(DateTimeOffset saved, DateTimeOffset? inUse, CancellationToken cancellationToken) => OnOwnThreadAsync(
        async () =>
        {
            IReadOnlyList<ListedSnapshot> files = await Files.ListAsync(backup, cancellationToken).ConfigureAwait(false);
            ListedSnapshot[] expired =
            [
                .. BackupRetention.Expired(files, saved.UtcDateTime, options.Keep, options.KeepDaily)
                    .Where(file => file.Time != inUse?.UtcDateTime),
            ];
            foreach (ListedSnapshot file in expired)
            {
                await _store.DeleteAsync(file.File, cancellationToken).ConfigureAwait(false);
            }

            return expired.Length;
        },
        cancellationToken);

    /// <summary>A marker that is lost or cut short only makes the next start copy the newest file again.</summary>
    public Task MarkCopiedAsync(DateTimeOffset taken, CancellationToken cancellationToken) =>
        LongWork.RunAsync(() => File.WriteAllText(CopyMarker, NameOf(taken)), cancellationToken).WaitAsync(cancellationToken);

    /// <summary>The awaits of the work complete at once, so it stays on the thread. A stop does not wait for a disk that hangs.</summary>
    private static Task<T> OnOwnThreadAsync<T>(Func<Task<T>> work, CancellationToken cancellationToken) =>
        LongWork.RunAsync(work, cancellationToken).Unwrap().WaitAsync(cancellationToken);

    private string NameOf(DateTimeOffset taken) => SnapshotName.OfBackup(backup, taken.UtcDateTime);

    private void Create()
    {
        FileModes.PreparePrivateFolder(options.Folder);
        PhysicalFileSystem.Instance.CreateDirectory(options.Folder);
    }

    private DateTime? ReadCopyMarker()
    {
        const int NameBytesMax = 255;
        return new FileInfo(CopyMarker) is { Exists: true, Length: <= NameBytesMax }
            ? SnapshotName.TimeOf(File.ReadAllText(CopyMarker), backup)
            : null;
    }

    private async Task WriteAsync(IBackupSource source, Stream file, CancellationToken cancellationToken)
    {
        long allowedBytes = RequireRoom(MeasuredStepBytes);
        await using var output = new PieceSink(Write);
        await source.WriteAsync(output, cancellationToken).ConfigureAwait(false);

        // The asynchronous methods of a file would continue on the pool.
        ValueTask Write(ReadOnlyMemory<byte> piece, CancellationToken stop)
        {
            stop.ThrowIfCancellationRequested();
            if (piece.Length > allowedBytes)
            {
                allowedBytes = RequireRoom(Math.Max(piece.Length, MeasuredStepBytes));
            }

            file.Write(piece.Span);
            allowedBytes -= piece.Length;
            return ValueTask.CompletedTask;
        }
    }

    /// <returns><paramref name="bytes"/>, if they can be written without making the disk low.</returns>
    private long RequireRoom(long bytes)
    {
        DiskSize disk = measure(options.Folder);
        if (disk.TotalBytes > 0 && disk.FreeBytes - bytes < disk.LowBytes)
        {
            throw new IOException(string.Create(
                CultureInfo.InvariantCulture,
                $"the disk of {options.Folder} is too full: a backup would leave less than {disk.LowBytes >> 20} MiB free"));
        }

        return bytes;
    }
}
