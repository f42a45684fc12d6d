namespace K8sConsul.Server.Reports;

/// <summary>The size of a file system.</summary>
public sealed record DiskSize(long TotalBytes, long FreeBytes)
{
    /// <summary>A tenth of a large disk is much more than the log and two snapshots need.</summary>
    private const long LowBytesMax = 2L << 30;

    /// <summary>Readers take a size of 0 for a disk that cannot be queried.</summary>
    public static DiskSize Unknown { get; } = new(0, 0);

    /// <summary>With less free space, the disk is low: <c>consul status</c> reports it, and no backup is written to it.</summary>
    public long LowBytes => Math.Min(TotalBytes / 10, LowBytesMax);

    /// <summary>It blocks on the disk.</summary>
    internal static DiskSize Measure(string folder)
    {
        try
        {
            var drive = new DriveInfo(Path.GetFullPath(folder));
            return new DiskSize(drive.TotalSize, drive.AvailableFreeSpace);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // On Windows, DriveInfo refuses a UNC path as an argument.
            return Unknown;
        }
    }
}
