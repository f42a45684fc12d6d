using K8sConsul.Posix;
using K8sConsul.Storage;

namespace K8sConsul.Agent.Hosting;

/// <summary>Files that only their owner reads, because they hold secrets.</summary>
public static class PrivateFile
{
    /// <summary>An empty file in place of what was there.</summary>
    public static FileStream Create(string path) => FileModes.CreatePrivate(path, FileMode.Create);

    /// <summary>Replaces the file as a whole: after a crash it holds either the old content or the new one.</summary>
    /// <param name="share">Changes who may read the new file, which still has a temporary path.</param>
    public static void Replace(string path, ReadOnlySpan<byte> content, Action<string>? share = null)
    {
        string temporary = path + ".tmp";

        // One that a crash has left would keep its owner and its mode.
        File.Delete(temporary);
        using (FileStream file = FileModes.CreatePrivate(temporary))
        {
            file.Write(content);
            share?.Invoke(temporary);
            file.Flush(flushToDisk: true);
        }

        NativeFiles.Replace(temporary, path);
        PhysicalFileSystem.Instance.FlushDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }
}
