namespace K8sConsul.SnapshotStores;

public sealed record StoredFile(string Name, long SizeBytes);

/// <summary>A flat folder of files, which several backups may share.</summary>
public interface ISnapshotStore
{
    /// <summary>A local folder for files that are not yet verified.</summary>
    string StagingFolder { get; }

    Task<IReadOnlyList<StoredFile>> ListAsync(string namePrefix, CancellationToken cancellation);

    /// <summary>Stores a file of the staging folder, and may move it. It appears under its name whole or not at all.</summary>
    Task PutAsync(string stagedPath, string name, CancellationToken cancellation);

    /// <returns>A seekable stream that the caller disposes.</returns>
    Task<Stream> OpenAsync(string name, CancellationToken cancellation);

    Task DeleteAsync(string name, CancellationToken cancellation);
}
