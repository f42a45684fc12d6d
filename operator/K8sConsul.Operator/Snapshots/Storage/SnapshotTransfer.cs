using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Entities;
using K8sConsul.SnapshotStores;

namespace K8sConsul.Operator.Snapshots.Storage;

/// <summary>Moves snapshots between a cluster and a store. Each is verified before it is stored or restored.</summary>
public sealed class SnapshotTransfer(ConsulClient consul, ISnapshotStore store, TimeProvider time)
{
    private readonly SnapshotFiles _files = new(store);

    /// <summary>Takes a snapshot, and then deletes the oldest of this backup beyond <paramref name="keep"/>.</summary>
    /// <returns>The new snapshot, then the other kept ones. Those are not read, so they lack index and checksum.</returns>
    public async Task<IReadOnlyList<SnapshotStatus>> BackUpAsync(string backup, int keep, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(keep, 1);
        string name = SnapshotName.OfBackup(backup, time.GetUtcNow().UtcDateTime);
        SnapshotStatus saved = await SaveAsync(name, $".{backup}.part", cancellation).ConfigureAwait(false);

        // The new one stays even if a wrong clock gave others a later time.
        List<SnapshotStatus> others = await ListAsync(backup, cancellation).ConfigureAwait(false);
        others.RemoveAll(other => other.File == name);
        foreach (SnapshotStatus old in others.Skip(keep - 1))
        {
            await store.DeleteAsync(old.File, cancellation).ConfigureAwait(false);
        }

        return [saved, .. others.Take(keep - 1)];
    }

    /// <param name="backup">Its newest snapshot is restored if there is no file.</param>
    /// <param name="file">A file of the store, or null.</param>
    /// <param name="safetyLabel">Names a snapshot of the present data that is stored first. Null: none.</param>
    /// <returns>The restored snapshot, then the safety snapshot.</returns>
    public async Task<IReadOnlyList<SnapshotStatus>> RestoreAsync(
        string backup, string? file, string? safetyLabel, CancellationToken cancellation)
    {
        string name = string.IsNullOrEmpty(file)
            ? (await ListAsync(backup, cancellation).ConfigureAwait(false)).FirstOrDefault()?.File
                ?? throw new FileNotFoundException($"there is no snapshot of the backup \"{backup}\"")
            : Path.GetFileName(file);
        await using Stream archive = await store.OpenAsync(name, cancellation).ConfigureAwait(false);
        List<SnapshotStatus> report = [StatusOf(SnapshotFiles.Verify(archive, name))];
        if (safetyLabel is not null)
        {
            string safety = SnapshotName.OfSafety(safetyLabel, time.GetUtcNow().UtcDateTime);
            report.Add(await SaveAsync(safety, $".{safetyLabel}_.part", cancellation).ConfigureAwait(false));
        }

        archive.Position = 0;
        using ConsulStream response = await consul.OpenAsync(SnapshotApi.Restore(archive), cancellation).ConfigureAwait(false);
        return report;
    }

    private static SnapshotStatus StatusOf(VerifiedSnapshot snapshot) =>
        new() { File = snapshot.File, Size = snapshot.SizeBytes, Index = (long)snapshot.Index, Sha256 = snapshot.Sha256 };

    private async Task<SnapshotStatus> SaveAsync(string name, string stagingName, CancellationToken cancellation)
    {
        DateTime taken = default;
        SnapshotStatus saved = StatusOf(await _files.SaveAsync(name, stagingName, DownloadAsync, cancellation).ConfigureAwait(false));
        saved.Time = taken;
        return saved;

        async Task DownloadAsync(Stream file)
        {
            using ConsulStream archive = await consul.OpenAsync(SnapshotApi.Save(), cancellation).ConfigureAwait(false);
            await archive.Body.CopyToAsync(file, cancellation).ConfigureAwait(false);
            taken = time.GetUtcNow().UtcDateTime;
        }
    }

    /// <returns>Newest first.</returns>
    private async Task<List<SnapshotStatus>> ListAsync(string backup, CancellationToken cancellation) =>
    [
        .. (await _files.ListAsync(backup, cancellation).ConfigureAwait(false))
            .Select(static listed => new SnapshotStatus { File = listed.File, Size = listed.SizeBytes, Time = listed.Time }),
    ];
}
