using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>Changes owners without following a link, which the agent's user may have put in a file's place.</summary>
internal static partial class Ownership
{
    /// <exception cref="IOException">The system refuses.</exception>
    public static void Change(FileStream file, int user, int group) => Check(ChangeOpenFile(file.SafeFileHandle, user, group), file.Name);

    /// <summary>Of a link, only the link itself changes.</summary>
    /// <exception cref="IOException">The system refuses.</exception>
    public static void Change(string path, int user, int group) => Check(ChangeEntry(path, user, group), path);

    private static void Check(int result, string path)
    {
        if (result != 0)
        {
            string reason = Marshal.GetLastPInvokeErrorMessage();
            throw new IOException($"Cannot change the owner of {path}: {reason}");
        }
    }

    [LibraryImport("libc", EntryPoint = "fchown", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int ChangeOpenFile(SafeFileHandle file, int user, int group);

    [LibraryImport("libc", EntryPoint = "lchown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int ChangeEntry(string path, int user, int group);
}
