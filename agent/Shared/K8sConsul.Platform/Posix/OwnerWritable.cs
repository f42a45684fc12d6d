using System.Text;

namespace K8sConsul.Posix;

/// <summary>
/// Creates files (0644) and directories (0755) that only their owner can change. The umask can take more away. .NET's defaults are
/// 0666 and 0777, which a umask of 000 leaves writable by all.
/// </summary>
/// <remarks>Changing the umask instead would also change the programs that we start, and who may connect to our Unix sockets.</remarks>
public static class OwnerWritable
{
    private const UnixFileMode NewDirectoryMode = (UnixFileMode)0b111_101_101;

    /// <summary>A file that exists keeps its mode.</summary>
    public static FileStream Open(string path, FileMode mode, FileAccess access = FileAccess.Write) =>
        FileModes.Open(path, new FileStreamOptions { Mode = mode, Access = access, Share = FileShare.Read }, FileModes.ReadableByAll);

    public static void WriteAllText(string path, string text) => WriteAllBytes(path, Encoding.UTF8.GetBytes(text));

    public static void WriteAllBytes(string path, ReadOnlySpan<byte> content)
    {
        using FileStream file = Open(path, FileMode.Create);
        file.Write(content);
    }

    public static async Task WriteAsync(string path, FileMode mode, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        FileStream file = Open(path, mode);
        await using (file.ConfigureAwait(false))
        {
            await file.WriteAsync(content, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>With its missing parents, to which <see cref="Directory.CreateDirectory(string, UnixFileMode)"/> would give 0777.</summary>
    public static void CreateDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
            return;
        }

        if (Path.GetDirectoryName(Path.GetFullPath(path)) is { } parent && !Path.Exists(parent))
        {
            CreateDirectory(parent);
        }

        Directory.CreateDirectory(path, NewDirectoryMode);
    }
}
