using System.Security.Cryptography;
using K8sConsul.Contracts.Model;
using K8sConsul.Contracts.Snapshot;

namespace K8sConsul.SnapshotStores;

/// <summary>A file of a backup, as its name describes it.</summary>
public sealed record ListedSnapshot(string File, long SizeBytes, DateTime Time);

/// <summary>A file that has been read to its end, and whose checksums are right.</summary>
public sealed record VerifiedSnapshot(string File, long SizeBytes, ulong Index, string Sha256);

/// <summary>The snapshots in a store. Each is flushed and verified before it gets its name. The methods block on the disk.</summary>
public sealed class SnapshotFiles(ISnapshotStore store)
{
    /// <summary>Creates a staged file. On Windows, the default gives it the access list of its folder.</summary>
    public Func<string, FileStreamOptions, FileStream> Create { get; init; } = static (path, options) => new FileStream(path, options);

    /// <exception cref="InvalidDataException">It is not a complete archive.</exception>
    public static VerifiedSnapshot Verify(Stream archive, string name)
    {
        archive.Position = 0;
        SnapshotMeta meta = SnapshotArchive.TryVerify(archive, out string error) ?? throw new InvalidDataException($"{name}: {error}");
        archive.Position = 0;
        return new VerifiedSnapshot(name, archive.Length, meta.Index, Convert.ToHexStringLower(SHA256.HashData(archive)));
    }

    /// <param name="stagingName">The same for each run, which then overwrites what a killed run left.</param>
    /// <param name="writeAsync">Writes the archive.</param>
    /// <exception cref="InvalidDataException">What was written is not a complete archive. The store is unchanged.</exception>
    public async Task<VerifiedSnapshot> SaveAsync(
        string name, string stagingName, Func<Stream, Task> writeAsync, CancellationToken cancellation)
    {
        string staged = Path.Combine(store.StagingFolder, stagingName);
        FileStream file = CreateOwnerOnly(staged);
        try
        {
            VerifiedSnapshot saved;
            await using (file.ConfigureAwait(false))
            {
                await writeAsync(file).ConfigureAwait(false);
                file.Flush(flushToDisk: true);
                saved = Verify(file, name);
            }

            await store.PutAsync(staged, name, cancellation).ConfigureAwait(false);
            return saved;
        }
        finally
        {
            File.Delete(staged);
        }
    }

    /// <returns>Newest first.</returns>
    public async Task<IReadOnlyList<ListedSnapshot>> ListAsync(string backup, CancellationToken cancellation) =>
    [
        .. (await store.ListAsync(backup + "-", cancellation).ConfigureAwait(false))
            .Select(file => SnapshotName.TimeOf(file.Name, backup) is { } time ? new ListedSnapshot(file.Name, file.SizeBytes, time) : null)
            .OfType<ListedSnapshot>()
            .OrderByDescending(static snapshot => snapshot.Time),
    ];

    /// <summary>A snapshot holds every token and key. An existing file is deleted first, because it would keep its mode.</summary>
    private FileStream CreateOwnerOnly(string path)
    {
        File.Delete(path);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, Share = FileShare.None };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        return Create(path, options);
    }
}
