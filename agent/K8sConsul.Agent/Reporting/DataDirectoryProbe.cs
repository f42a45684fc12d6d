using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Reporting;

/// <summary>
/// Writes a small file to the data directory and deletes it. That finds a disk that is full or read-only before a registration fails,
/// and shows at once when it works again.
/// </summary>
internal sealed class DataDirectoryProbe(string directory, Job job)
{
    private const string FileName = ".write-probe";

    public Task CheckAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        job.Started();
        job.Record(FindError());
        return Task.CompletedTask;
    }

    internal string? FindError()
    {
        try
        {
            // It is not flushed to the disk, because the file system reserves the space at the write.
            using var file = new FileStream(
                Path.Combine(directory, FileName), FileMode.Create, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose);
            file.WriteByte(0);
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure.Message;
        }
    }
}
