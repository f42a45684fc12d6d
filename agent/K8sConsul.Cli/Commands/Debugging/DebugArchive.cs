using System.Formats.Tar;
using System.IO.Compression;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Debugging;

internal static class DebugArchive
{
    /// <summary>Puts a folder into an archive that only its owner can read, and deletes it. An archive that is there is replaced.</summary>
    public static void Pack(string folder, string archive)
    {
        string temporary = $"{archive}.{Guid.NewGuid():N}.tmp";
        using (FileStream file = FileModes.CreatePrivate(temporary))
        using (var packed = new GZipStream(file, CompressionLevel.Optimal))
        {
            TarFile.CreateFromDirectory(folder, packed, includeBaseDirectory: true);
        }

        NativeFiles.Replace(temporary, archive);
        Directory.Delete(folder, recursive: true);
    }
}
