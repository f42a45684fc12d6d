using System.Runtime.Versioning;
using K8sConsul.Posix;
using K8sConsul.Storage;

namespace K8sConsul.Cli.Commands.Cni;

/// <summary>Writes files that every pod of a node depends on. No reader and no power failure finds one half written.</summary>
[SupportedOSPlatform("linux")]
internal static class DurableFile
{
    /// <summary>Creates or replaces a file. One that exists keeps its owner.</summary>
    /// <param name="mayReplace">Asked at the last moment, for a file that others write too.</param>
    public static void Write(string path, Stream content, UnixFileMode mode, Func<bool>? mayReplace = null)
    {
        // The runtime ignores a file with this extension.
        string temporary = $"{path}.{PluginList.OwnType}-tmp";
        try
        {
            using (var file = new FileStream(temporary, FileMode.Create, FileAccess.Write, FileShare.None))
            {
                File.SetUnixFileMode(file.SafeFileHandle, mode);
                if (FileStatus.OwnerOf(path) is { } owner)
                {
                    FileOwner.Change(temporary, owner.User, owner.Group);
                }

                content.CopyTo(file);
                file.Flush(flushToDisk: true);
            }

            if (mayReplace?.Invoke() != false)
            {
                File.Move(temporary, path, overwrite: true);
                PhysicalFileSystem.Instance.FlushDirectory(Path.GetDirectoryName(path)!);
            }
        }
        finally
        {
            File.Delete(temporary);
        }
    }
}
