using System.Collections.Concurrent;
using K8sConsul.Storage;

namespace K8sConsul.Server.Tests.Support;

/// <summary>The real file system, whose disk can fail, stall or be full. Flushes of a working disk do nothing, to save time.</summary>
internal sealed class FailingFileSystem : IFileSystem
{
    private volatile TaskCompletionSource? _stall;
    private readonly PhysicalFileSystem _files = PhysicalFileSystem.Instance;

    public volatile bool HasFailed;

    /// <summary>There is no room for new files.</summary>
    public volatile bool IsFull;

    /// <summary>The files for which there was no room.</summary>
    public ConcurrentQueue<string> Refused { get; } = new();

    /// <summary>The files below a directory may not grow beyond a total size.</summary>
    public (string Directory, long Bytes)? Quota { get; init; }

    public bool IsWorking => !HasFailed && !IsFull && _stall is null;

    /// <summary>Makes flushes wait until <see cref="Repair"/>.</summary>
    public void Stall() => _stall ??= new TaskCompletionSource();

    public void Repair()
    {
        IsFull = false;
        _stall?.SetResult();
        _stall = null;
    }

    public void CreateDirectory(string path) => _files.CreateDirectory(path);

    public IReadOnlyList<string> List(string directory) => _files.List(directory);

    public IStorageFile Create(string path)
    {
        if (IsFull)
        {
            Refused.Enqueue(path);
            throw new StorageFullException("create", path);
        }

        return new FailingFile(this, _files.Create(path));
    }

    public IStorageFile Open(string path, bool isWritable) => new FailingFile(this, _files.Open(path, isWritable));

    public void Rename(string from, string to) => _files.Rename(from, to);

    public void Delete(string path) => _files.Delete(path);

    public void FlushDirectory(string path) => _stall?.Task.Wait(Eventually.Timeout);

    public IDisposable Lock(string path) => _files.Lock(path);

    /// <summary>A file that another thread has just renamed or deleted counts as empty.</summary>
    private static long SizeOf(string directory) =>
        new DirectoryInfo(directory).EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Exists ? file.Length : 0);

    private sealed class FailingFile(FailingFileSystem owner, IStorageFile file) : IStorageFile
    {
        public string Path => file.Path;

        public long Length => file.Length;

        public int Read(long offset, Span<byte> into) => file.Read(offset, into);

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
            long growth = offset + data.Length - file.Length;
            if (growth > 0 && owner.Quota is (string directory, long bytes) && SizeOf(directory) + growth > bytes)
            {
                throw new StorageFullException("write", Path);
            }

            file.Write(offset, data);
        }

        public void Flush()
        {
            if (owner.HasFailed)
            {
                throw new StorageException("flush", Path, "no space left on device");
            }

            owner._stall?.Task.Wait(Eventually.Timeout);
        }

        public void SetLength(long length) => file.SetLength(length);

        public void Dispose() => file.Dispose();
    }
}
