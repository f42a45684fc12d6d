using System.Text;
using K8sConsul.Go;
using K8sConsul.Posix;

namespace K8sConsul.Cli;

/// <summary>Creates files that only their owner can read, because they contain tokens or keys.</summary>
internal static class OwnerOnlyFile
{
    /// <summary>Replaces a file atomically, or creates it together with missing folders.</summary>
    /// <param name="path">As the user gave it.</param>
    /// <param name="content">Written without a newline at its end.</param>
    /// <param name="error">Go's error text; empty on success.</param>
    public static bool TryReplace(string path, string content, out string error)
    {
        string folder = Path.GetDirectoryName(path) ?? string.Empty;
        if (File.Exists(folder))
        {
            error = $"mkdir {folder}: not a directory";
            return false;
        }

        error = string.Empty;
        string temporary = $"{path}.{Guid.NewGuid():N}.tmp";
        try
        {
            if (folder.Length > 0)
            {
                OwnerWritable.CreateDirectory(folder);
            }

            using (FileStream file = FileModes.CreatePrivate(temporary))
            {
                file.Write(Encoding.UTF8.GetBytes(content));
                file.Flush(flushToDisk: true);
            }

            NativeFiles.Replace(temporary, path);
            return true;
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            error = $"open {path}: {GoErrors.OfFile(failure)}";
        }

        if (File.Exists(temporary))
        {
            File.Delete(temporary);
        }

        return false;
    }
}
