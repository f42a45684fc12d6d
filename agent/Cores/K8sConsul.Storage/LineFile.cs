using System.Globalization;
using System.Text;

namespace K8sConsul.Storage;

/// <summary>
/// A file with one line of ASCII text and its CRC32C. What a server stores beside its log has such a file of its own, because earlier
/// releases must still open the log and the snapshots, and ignore other files.
/// </summary>
/// <param name="content">What the file holds, for the error about a damaged one.</param>
public sealed class LineFile(IFileSystem files, string directory, string name, string content)
{
    private const int BytesMax = 64 * 1024;

    public string Path { get; } = System.IO.Path.Combine(directory, name);

    private bool Exists => files.List(directory).Contains(name, StringComparer.Ordinal);

    /// <param name="parse">Returns null for a line that is not valid.</param>
    /// <returns>Null if there is no file.</returns>
    /// <exception cref="StorageException">The file cannot be read, or is damaged.</exception>
    public T? Read<T>(Func<string, T?> parse)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(parse);
        if (!Exists)
        {
            return null;
        }

        using IStorageFile file = files.Open(Path, isWritable: false);
        byte[] bytes = new byte[Math.Min(file.Length, BytesMax)];
        string text = Encoding.ASCII.GetString(bytes, 0, file.Read(0, bytes));
        string line = text[..Math.Max(text.LastIndexOf(' '), 0)];
        return string.Equals(WithChecksum(line), text, StringComparison.Ordinal) && parse(line) is { } value
            ? value
            : throw new StorageDamagedException(Path, 0, $"it does not hold {content} with its checksum");
    }

    /// <summary>Replaces the file in one step, durably.</summary>
    /// <exception cref="StorageException">The disk failed or is full.</exception>
    public void Write(string line)
    {
        string temporary = Path + ".tmp";
        using (IStorageFile file = files.Create(temporary))
        {
            file.Write(0, Encoding.ASCII.GetBytes(WithChecksum(line)));
            file.Flush();
        }

        files.Rename(temporary, Path);
        files.FlushDirectory(directory);
    }

    /// <exception cref="StorageException">The disk failed.</exception>
    public void Delete()
    {
        if (Exists)
        {
            files.Delete(Path);
            files.FlushDirectory(directory);
        }
    }

    private static string WithChecksum(string line) =>
        string.Create(CultureInfo.InvariantCulture, $"{line} {Crc32C.Append(0, Encoding.ASCII.GetBytes(line)):x8}\n");
}
