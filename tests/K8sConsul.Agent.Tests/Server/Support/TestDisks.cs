using K8sConsul.Raft;
using K8sConsul.Storage;

namespace K8sConsul.Server.Tests.Support;

/// <summary>A disk for each server of a test. Segments are small, so that a full disk stops the log after a few kilobytes.</summary>
internal sealed class TestDisks : IDisposable
{
    public const int SegmentBytes = 4096;

    private readonly TemporaryDirectory _directory = new();
    private readonly Dictionary<ServerId, FailingFileSystem> _disks = [];

    public FailingFileSystem this[ServerId server] => _disks[server];

    public string Directory => _directory.Path;

    public Task<RaftStorage> OpenAsync(string server)
    {
        var disk = new FailingFileSystem();
        _disks[new ServerId(server)] = disk;
        var options = new WriteAheadLogOptions { SegmentBytes = SegmentBytes, FullDiskPause = TimeSpan.FromMilliseconds(5) };
        return RaftStorage.OpenAsync(disk, Path.Combine(_directory.Path, server), options);
    }

    public void RepairAll()
    {
        foreach (FailingFileSystem disk in _disks.Values)
        {
            disk.Repair();
        }
    }

    public void Dispose() => _directory.Dispose();
}
