using K8sConsul.Posix;
using K8sConsul.Storage;

namespace K8sConsul.Agent.Hosting;

/// <summary>Files of the data directory that only their owner reads, because they hold secrets.</summary>
internal static class PrivateFile
{
    /// <summary>An empty file in place of what was there.</summary>
    public static FileStream Create(string path) => FileModes.CreatePrivate(path, FileMode.Create);

    /// <summary>Replaces the file as a whole: after a crash it holds either the old content or the new one.</summary>
    public static void Replace(string path, ReadOnlySpan<byte> content)
    {
        string temporary = path + ".tmp";
        using (FileStream file = Create(temporary))
        {
            file.Write(content);
            file.Flush(flushToDisk: true);
        }

        NativeFiles.Replace(temporary, path);
        PhysicalFileSystem.Instance.FlushDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }
}
