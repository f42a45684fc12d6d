using System.Security.Cryptography;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Contracts.Snapshot;
using K8sConsul.Entities;

namespace K8sConsul.Operator.Snapshots.Storage;

/// <summary>Moves snapshots between a cluster and a store. Each is verified before it is stored or restored.</summary>
public sealed class SnapshotTransfer(ConsulClient consul, ISnapshotStore store, TimeProvider time)
{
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
        List<SnapshotStatus> report = [Verify(archive, name)];
        if (safetyLabel is not null)
        {
            string safety = SnapshotName.OfSafety(safetyLabel, time.GetUtcNow().UtcDateTime);
            report.Add(await SaveAsync(safety, $".{safetyLabel}_.part", cancellation).ConfigureAwait(false));
        }

        archive.Position = 0;
        using ConsulStream response = await consul.OpenAsync(SnapshotApi.Restore(archive), cancellation).ConfigureAwait(false);
        return report;
    }

    /// <summary>A snapshot holds every token and key. An existing file is deleted first, because it would keep its mode.</summary>
    private static FileStream CreateOwnerOnly(string path)
    {
        File.Delete(path);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, Share = FileShare.None };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        return new FileStream(path, options);
    }

    /// <param name="stagingName">The same for each run, which then overwrites what a killed run left.</param>
    private async Task<SnapshotStatus> SaveAsync(string name, string stagingName, CancellationToken cancellation)
    {
        string staged = Path.Combine(store.StagingFolder, stagingName);
        FileStream file = CreateOwnerOnly(staged);
        try
        {
            SnapshotStatus saved;
            await using (file)
            {
                using ConsulStream archive = await consul.OpenAsync(SnapshotApi.Save(), cancellation).ConfigureAwait(false);
                await archive.Body.CopyToAsync(file, cancellation).ConfigureAwait(false);
                file.Flush(flushToDisk: true);
                saved = Verify(file, name);
            }

            saved.Time = time.GetUtcNow().UtcDateTime;
            await store.PutAsync(staged, name, cancellation).ConfigureAwait(false);
            return saved;
        }
        finally
        {
            File.Delete(staged);
        }
    }

    /// <returns>Newest first.</returns>
    private async Task<List<SnapshotStatus>> ListAsync(string backup, CancellationToken cancellation) =>
    [
        .. (await store.ListAsync(backup + "-", cancellation).ConfigureAwait(false))
            .Select(file => new SnapshotStatus { File = file.Name, Size = file.SizeBytes, Time = SnapshotName.TimeOf(file.Name, backup) })
            .Where(snapshot => snapshot.Time is not null)
            .OrderByDescending(snapshot => snapshot.Time),
    ];

    private static SnapshotStatus Verify(Stream archive, string name)
    {
        archive.Position = 0;
        SnapshotMeta meta = SnapshotArchive.TryVerify(archive, out string error) ?? throw new InvalidDataException($"{name}: {error}");
        archive.Position = 0;
        string sha256 = Convert.ToHexStringLower(SHA256.HashData(archive));
        return new SnapshotStatus { File = name, Size = archive.Length, Index = (long)meta.Index, Sha256 = sha256 };
    }
}
