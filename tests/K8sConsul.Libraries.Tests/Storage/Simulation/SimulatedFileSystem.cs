using K8sConsul.Raft;
using K8sConsul.Simulation.World;

namespace K8sConsul.Storage.Tests.Simulation;

/// <summary>
/// A disk in memory that forgets what was not flushed, tears what was being written, fails on demand and flips bits. After <see cref="PowerOff"/> every
/// call fails until <see cref="PowerOn"/>, which leaves what a crash would.
/// </summary>
internal sealed class SimulatedFileSystem : IFileSystem
{
    private readonly Lock _gate = new();
    private readonly HashSet<string> _locks = new(StringComparer.Ordinal);
    private readonly DiskContents _contents;
    private bool _isOff;

    public SimulatedFileSystem()
        : this(new DiskContents())
    {
    }

    private SimulatedFileSystem(DiskContents contents)
    {
        _contents = contents;
    }

    /// <summary>Calls that change something, so that a test can stop at each of them.</summary>
    public int ChangeCount { get; private set; }

    /// <summary>Bytes of each write, 0 for other changes; one per change.</summary>
    public List<int> ChangeBytes { get; } = [];

    /// <summary>Power goes off at this change…</summary>
    public int? CrashAtChange { get; set; }

    /// <summary>…when this many bytes of it (if it is a write) have reached the disk.</summary>
    public int CrashAfterBytes { get; set; }

    /// <summary>The next flush of a file whose path contains this fails.</summary>
    public string? FailFlushOf { get; set; }

    /// <summary>Sum of file lengths that fits.</summary>
    public long Capacity { get; set; } = long.MaxValue;

    /// <summary>Called at the beginning of each file flush, outside of any lock: a test can hold it up.</summary>
    public Action<string> OnFlush { get; set; } = static _ => { };

    public void CreateDirectory(string path) => Change(() => _contents.CreateDirectory(path));

    public IReadOnlyList<string> List(string directory)
    {
        lock (_gate)
        {
            RequirePower("list", directory);
            return _contents.List(directory);
        }
    }

    public IStorageFile Create(string path)
    {
        DiskFile? file = null;
        Change(() => file = _contents.Create(path));
        return new SimulatedFile(this, path, file!);
    }

    public IStorageFile Open(string path, bool isWritable)
    {
        lock (_gate)
        {
            RequirePower("open", path);
            return new SimulatedFile(this, path, _contents.Open(path));
        }
    }

    public void Rename(string from, string to) => Change(() => _contents.Rename(from, to));

    public void Delete(string path) => Change(() => _contents.Delete(path));

    public void FlushDirectory(string path) => Change(() => _contents.FlushDirectory(path));

    public IDisposable Lock(string path)
    {
        lock (_gate)
        {
            return _locks.Add(path) ? new Release(() => _locks.Remove(path)) : throw new StorageLockedException(path);
        }
    }

    public void PowerOff()
    {
        lock (_gate)
        {
            _isOff = true;
        }
    }

    /// <summary>What was flushed is there, and of the rest what <see cref="DiskContents.Crash"/> leaves.</summary>
    public void PowerOn(RaftRandom random)
    {
        lock (_gate)
        {
            _contents.Crash(random);
            _locks.Clear();
            _isOff = false;
            CrashAtChange = null;
            FailFlushOf = null;
        }
    }

    public byte[] ReadAll(string path)
    {
        lock (_gate)
        {
            DiskFile file = _contents.Open(path);
            byte[] all = new byte[file.Length];
            file.Read(0, all);
            return all;
        }
    }

    /// <summary>Damages the medium itself.</summary>
    public void Flip(string path, int offset, byte mask)
    {
        lock (_gate)
        {
            _contents.Open(path).Flip(offset, mask);
        }
    }

    /// <summary>A copy as if all had been flushed.</summary>
    public SimulatedFileSystem Clone()
    {
        lock (_gate)
        {
            return new SimulatedFileSystem(_contents.Copy());
        }
    }

    private void RequirePower(string operation, string path)
    {
        if (_isOff)
        {
            throw new StorageException(operation, path, "power is off");
        }
    }

    /// <summary>Counts, and crashes before or within the change when its turn has come.</summary>
    private void Change(Action change, int bytes = 0, Action<int>? partly = null)
    {
        lock (_gate)
        {
            RequirePower("change", "disk");
            ChangeBytes.Add(bytes);
            if (ChangeCount++ == CrashAtChange)
            {
                partly?.Invoke(CrashAfterBytes);
                _isOff = true;
                RequirePower("change", "disk");
            }

            change();
        }
    }

    private sealed class SimulatedFile(SimulatedFileSystem system, string path, DiskFile file) : IStorageFile
    {
        public string Path => path;

        public long Length
        {
            get
            {
                lock (system._gate)
                {
                    return file.Length;
                }
            }
        }

        public int Read(long offset, Span<byte> into)
        {
            lock (system._gate)
            {
                system.RequirePower("read", path);
                return file.Read(offset, into);
            }
        }

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
            byte[] copy = data.ToArray();
            system.Change(
                () =>
                {
                    long growth = Math.Max(0, offset + copy.Length - file.Length);
                    if (system._contents.Files.Sum(each => (long)each.Length) + growth > system.Capacity)
                    {
                        throw new StorageFullException("write", path);
                    }

                    file.Write(offset, copy);
                },
                copy.Length,
                bytes =>
                {
                    // Only so much arrived, but that much for sure.
                    file.Write(offset, copy.AsSpan(0, Math.Min(bytes, copy.Length)));
                    file.Flush();
                });
        }

        public void Flush()
        {
            system.OnFlush(path);
            system.Change(() =>
            {
                if (system.FailFlushOf is { } part && path.Contains(part, StringComparison.Ordinal))
                {
                    throw new StorageException("flush", path, "input/output error");
                }

                file.Flush();
            });
        }

        public void SetLength(long length) => system.Change(() => file.SetLength(length));

        public void Dispose()
        {
        }
    }

    private sealed class Release(Action action) : IDisposable
    {
        public void Dispose() => action();
    }
}
