using System.Buffers;
using System.Globalization;
using K8sConsul.Go;
using K8sConsul.Posix;
using Microsoft.Win32.SafeHandles;

namespace K8sConsul.TemplateRunner.Writing;

/// <summary>
/// A file of ours until it takes its place or is dropped. It is locked for as long, so that the files of processes that were killed
/// can be told from those of others that run: a lock does not outlive its process, in whatever container that was.
/// </summary>
internal sealed class TemporaryFile : IDisposable
{
    private const string Ending = ".tmp";

    /// <summary>Windows would not rename or delete the file while it is open without this.</summary>
    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;

    private static readonly SearchValues<char> _hexDigits = SearchValues.Create("0123456789abcdef");

    private readonly SafeFileHandle _lock;

    private TemporaryFile(string path, SafeFileHandle opened)
    {
        Path = path;
        _lock = opened;
    }

    public string Path { get; }

    /// <summary>Nobody else reads it before it is given to somebody: the text may hold secrets.</summary>
    /// <param name="folder">Where.</param>
    /// <param name="name">What it is for, so that whoever finds it knows.</param>
    /// <param name="content">Flushed when this returns.</param>
    public static TemporaryFile Make(string folder, string name, ReadOnlySpan<byte> content)
    {
        string path = System.IO.Path.Combine(folder, string.Create(CultureInfo.InvariantCulture, $".{name}.{Guid.NewGuid():N}{Ending}"));
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            BufferSize = 0,
            Share = Shared,
        };
        using FileStream file = FileModes.Open(path, options, FileModes.OwnerOnly);
        try
        {
            NativeFiles.MarkInUse(file.SafeFileHandle);
            file.Write(content);
            file.Flush(flushToDisk: true);

            // A program that is open for writing cannot be run, and a check may want to run it: the lock goes on as a reader's.
            SafeFileHandle reader = File.OpenHandle(path, share: Shared);
            NativeFiles.MarkInUse(reader);
            return new TemporaryFile(path, reader);
        }
        catch
        {
            File.Delete(path);
            throw;
        }
    }

    /// <summary>Removes what killed processes left in a folder.</summary>
    /// <param name="folder">Need not exist.</param>
    /// <param name="failed">Told of what could not be looked at or removed, and why.</param>
    /// <returns>How many files went.</returns>
    public static int RemoveAbandoned(string folder, Action<string> failed)
    {
        int removed = 0;
        try
        {
            foreach (string path in Directory.EnumerateFiles(folder, ".*" + Ending).Where(static path => IsOurs(System.IO.Path.GetFileName(path.AsSpan())) && FileStatus.IsRegular(path)))
            {
                removed += TryRemoveAbandoned(path, failed) ? 1 : 0;
            }
        }
        catch (DirectoryNotFoundException)
        {
            // Where nothing is, nothing was left.
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            failed($"{folder}: {GoErrors.OfFile(failure)}");
        }

        return removed;
    }

    /// <summary>It is at its place then, and no longer ours.</summary>
    public void MoveTo(string destination)
    {
        NativeFiles.Replace(Path, destination);
    }

    public void Dispose()
    {
        // While it is locked, so that nobody else takes it for abandoned.
        File.Delete(Path);
        _lock.Dispose();
    }

    private static bool TryRemoveAbandoned(string path, Action<string> failed)
    {
        try
        {
            return NativeFiles.DeleteUnlessInUse(path);
        }
        catch (FileNotFoundException)
        {
            // Its process was just done with it.
            return false;
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            failed($"{path}: {GoErrors.OfFile(failure)}");
            return false;
        }
    }

    private static bool IsOurs(ReadOnlySpan<char> name)
    {
        const int IdLength = 32;
        if (!name.StartsWith('.') || !name.EndsWith(Ending, StringComparison.Ordinal) || name.Length < 1 + 1 + IdLength + Ending.Length)
        {
            return false;
        }

        ReadOnlySpan<char> tail = name[^(1 + IdLength + Ending.Length)..^Ending.Length];
        return tail[0] == '.' && !tail[1..].ContainsAnyExcept(_hexDigits);
    }
}
