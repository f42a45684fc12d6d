using Microsoft.Win32.SafeHandles;

namespace K8sConsul.Storage;

/// <summary>The real disk.</summary>
public sealed class PhysicalFileSystem : IFileSystem
{
    private const UnixFileMode FileMode600 = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode DirectoryMode700 = FileMode600 | UnixFileMode.UserExecute;

    public static PhysicalFileSystem Instance { get; } = new();

    public void CreateDirectory(string path) => CreateDirectory(path, DirectoryMode700);

    /// <summary>The same with other rights, of which the process's umask takes its part; the names of all new directories are durable.</summary>
    public void CreateDirectory(string path, UnixFileMode mode) => Guard("mkdir", path, () =>
    {
        List<string> parents = [];
        for (string? at = Path.GetFullPath(path); at is not null && !Directory.Exists(at);)
        {
            at = Path.GetDirectoryName(at);
            parents.Add(at ?? Path.DirectorySeparatorChar.ToString());
        }

        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
        }
        else
        {
            // The class library gives the mode only to the last directory, and 0777 to the parents that it creates.
            foreach (string parent in parents.SkipLast(1).Reverse())
            {
                Directory.CreateDirectory(parent, mode);
            }

            Directory.CreateDirectory(path, mode);
        }

        parents.ForEach(NativeFlush.Directory);
    });

    public IReadOnlyList<string> List(string directory) => Guard("list", directory, () =>
    {
        string[] names = [.. Directory.EnumerateFiles(directory).Select(path => System.IO.Path.GetFileName(path))];
        Array.Sort(names, StringComparer.Ordinal);
        return names;
    });

    public IStorageFile Create(string path)
    {
        try
        {
            return new PhysicalFile(path, Open(path, FileMode.Create, FileAccess.ReadWrite));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw Failed("create", path, problem);
        }
    }

    public IStorageFile Open(string path, bool isWritable) => Guard("open", path, () =>
        new PhysicalFile(path, Open(path, FileMode.Open, isWritable ? FileAccess.ReadWrite : FileAccess.Read)));

    public void Rename(string from, string to) => Guard("rename", from, () => File.Move(from, to, overwrite: true));

    public void Delete(string path) => Guard("delete", path, () => File.Delete(path));

    public void FlushDirectory(string path) => Guard("flush directory", path, () => NativeFlush.Directory(path));

    public IDisposable Lock(string path)
    {
        try
        {
            // The runtime takes flock(LOCK_EX | LOCK_NB) for FileShare.None; the kernel drops it when the process dies.
            return Open(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException problem) when (IsHeldByAnother(problem))
        {
            throw new StorageLockedException(path);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new StorageException("lock", path, problem.Message, problem);
        }
    }

    /// <summary>The runtime keeps the system's error number in HResult: EWOULDBLOCK of flock, or a sharing or lock violation of Windows.</summary>
    private static bool IsHeldByAnother(IOException problem) => OperatingSystem.IsWindows()
        ? (problem.HResult & 0xFFFF) is 32 or 33
        : problem.HResult == (OperatingSystem.IsLinux() ? 11 : 35);

    /// <summary>ENOSPC or EDQUOT, or ERROR_DISK_FULL.</summary>
    private static bool IsFull(Exception problem) => OperatingSystem.IsWindows()
        ? (problem.HResult & 0xFFFF) == 112
        : problem.HResult == 28 || problem.HResult == (OperatingSystem.IsLinux() ? 122 : 69);

    /// <summary>Of an operation that may be repeated when there is room again; a flush is none.</summary>
    private static StorageException Failed(string operation, string path, Exception problem) => IsFull(problem)
        ? new StorageFullException(operation, path, problem)
        : new StorageException(operation, path, problem.Message, problem);

    private static FileStream Open(string path, FileMode mode, FileAccess access, FileShare share = FileShare.Read | FileShare.Write | FileShare.Delete)
    {
        FileStreamOptions options = new()
        {
            Mode = mode,
            Access = access,
            Share = share,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows() && mode != FileMode.Open)
        {
            options.UnixCreateMode = FileMode600;
        }

        return new FileStream(path, options);
    }

    private static void Guard(string operation, string path, Action action) => Guard(operation, path, () =>
    {
        action();
        return true;
    });

    private static T Guard<T>(string operation, string path, Func<T> action)
    {
        try
        {
            return action();
        }
        catch (Exception problem) when (problem is IOException and not StorageException or UnauthorizedAccessException)
        {
            throw new StorageException(operation, path, problem.Message, problem);
        }
    }

    private sealed class PhysicalFile(string path, FileStream stream) : IStorageFile
    {
        // The stream's property costs a seek each time that it is read.
        private readonly SafeFileHandle _handle = stream.SafeFileHandle;
        private readonly FileIdentity? _identity = stream.CanWrite ? FileIdentity.Of(path) : null;

        public string Path => path;

        public long Length => Guard("measure", path, () => RandomAccess.GetLength(_handle));

        public int Read(long offset, Span<byte> into)
        {
            try
            {
                int total = 0;
                while (total < into.Length)
                {
                    int read = RandomAccess.Read(_handle, into[total..], offset + total);
                    if (read == 0)
                    {
                        break;
                    }

                    total += read;
                }

                return total;
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or ObjectDisposedException)
            {
                throw new StorageException("read", path, problem.Message, problem);
            }
        }

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
            try
            {
                RandomAccess.Write(_handle, data, offset);
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
            {
                throw Failed("write", path, problem);
            }
        }

        public void Flush()
        {
            try
            {
                NativeFlush.Data(_handle);
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
            {
                throw new StorageException("flush", path, problem.Message, problem);
            }

            RequireSameFileAtPath();
        }

        public void SetLength(long length) => Guard("resize", path, () => RandomAccess.SetLength(_handle, length));

        public void Dispose() => stream.Dispose();

        /// <summary>The kernel also flushes a file that was deleted or moved, but the next start would not find what was written.</summary>
        private void RequireSameFileAtPath()
        {
            if (_identity is { } opened && FileIdentity.Of(path) is { } present && present != opened)
            {
                throw new StorageException("flush", path, "the file or its directory was deleted, moved or replaced while it was in use");
            }
        }
    }
}
