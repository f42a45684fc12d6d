using System.Text;

namespace K8sConsul.Vault;

/// <summary>Reads any file that the process may read, up to a size that suffices for a bundle of CAs.</summary>
public sealed class LocalFiles : IVaultFiles
{
    private const int FileBytesMax = 1024 * 1024;
    private const int FilesMax = 1024;

    public static LocalFiles Instance { get; } = new();

    public string ReadText(string path)
    {
        try
        {
            using FileStream file = File.OpenRead(path);

            // A device or a pipe has no length, so the bound is applied while reading.
            byte[] buffer = new byte[(file.CanSeek && file.Length > 0 ? Math.Min(file.Length, FileBytesMax) : FileBytesMax) + 1];
            int length = file.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
            return length <= FileBytesMax
                ? Encoding.UTF8.GetString(buffer, 0, length)
                : throw new VaultException($"cannot read {path}: it is larger than 1 MiB");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new VaultException($"cannot read {path}: {failure.Message}");
        }
    }

    public IReadOnlyList<string> List(string folder)
    {
        try
        {
            string[] files = [.. Directory.EnumerateFiles(folder).Take(FilesMax + 1).Order(StringComparer.Ordinal)];
            return files.Length <= FilesMax ? files : throw new VaultException($"cannot read {folder}: it has more than {FilesMax} files");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new VaultException($"cannot read {folder}: {failure.Message}");
        }
    }
}
