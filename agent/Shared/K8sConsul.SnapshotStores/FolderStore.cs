namespace K8sConsul.SnapshotStores;

/// <summary>Snapshots on a mounted volume.</summary>
public sealed class FolderStore(string folder) : ISnapshotStore
{
    /// <summary>The volume itself, so that storing a file is an atomic rename.</summary>
    public string StagingFolder => folder;

    public Task<IReadOnlyList<StoredFile>> ListAsync(string namePrefix, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<StoredFile>>(
        [
            .. new DirectoryInfo(folder).EnumerateFiles()
                .Where(file => file.Name.StartsWith(namePrefix, StringComparison.Ordinal) && file.Exists)
                .Select(file => new StoredFile(file.Name, file.Length)),
        ]);

    public Task PutAsync(string stagedPath, string name, CancellationToken cancellation)
    {
        File.Move(stagedPath, Path.Combine(folder, name), overwrite: true);
        return Task.CompletedTask;
    }

    public Task<Stream> OpenAsync(string name, CancellationToken cancellation) =>
        Task.FromResult<Stream>(File.OpenRead(Path.Combine(folder, name)));

    public Task DeleteAsync(string name, CancellationToken cancellation)
    {
        File.Delete(Path.Combine(folder, name));
        return Task.CompletedTask;
    }
}
