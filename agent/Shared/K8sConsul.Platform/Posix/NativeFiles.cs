using System.Runtime.InteropServices;
using K8sConsul.Go;
using K8sConsul.Windows;
using Microsoft.Win32.SafeHandles;

namespace K8sConsul.Posix;

/// <summary>The few calls about files that .NET does not offer.</summary>
public static partial class NativeFiles
{
    private const int LockShared = 1;
    private const int LockExclusive = 2;
    private const int LockWithoutWaiting = 4;
    private const int WindowsSharingViolation = unchecked((int)0x80070020);

    /// <returns>0, or the system's number of the error.</returns>
    public static int ChangeOwner(string path, int user, int group) =>
        NativeMethods.ChangeOwner(path, user, group) == 0 ? 0 : Marshal.GetLastPInvokeError();

    /// <summary>Gives a file a second name.</summary>
    /// <returns>Null, or why it failed.</returns>
    public static string? Link(string existing, string added)
    {
        if (OperatingSystem.IsWindows())
        {
            return Kernel32.CreateHardLink(added, existing, 0) ? null : Marshal.GetLastPInvokeErrorMessage();
        }

        return LinkFile(existing, added) == 0 ? null : GoErrors.OfErrno(Marshal.GetLastPInvokeError());
    }

    /// <summary>Renames a file over the target, if that exists. Windows refuses while a reader of the target forbids deletion.</summary>
    public static void Replace(string source, string target)
    {
        try
        {
            File.Move(source, target, overwrite: true);
        }
        catch (UnauthorizedAccessException) when (OperatingSystem.IsWindows())
        {
            // The ordinary rename fails whenever the target is open.
            if (!PosixRename.TryReplace(source, target))
            {
                throw;
            }
        }
    }

    /// <summary>Marks a file as in use until it is closed, where the file system has locks. On Windows, being open is the mark.</summary>
    public static void MarkInUse(SafeFileHandle file)
    {
        if (!OperatingSystem.IsWindows())
        {
            _ = Lock(file, LockShared | LockWithoutWaiting);
        }
    }

    /// <returns>False if it is marked, or if the file system cannot tell.</returns>
    public static bool DeleteUnlessInUse(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            return DeleteUnlessOpen(path);
        }

        using SafeFileHandle file = File.OpenHandle(path);
        if (Lock(file, LockExclusive | LockWithoutWaiting) != 0)
        {
            return false;
        }

        File.Delete(path);
        return true;
    }

    private static bool DeleteUnlessOpen(string path)
    {
        try
        {
            File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.None, FileOptions.DeleteOnClose).Dispose();
            return true;
        }
        catch (IOException failure) when (failure.HResult == WindowsSharingViolation)
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int LinkFile(string existing, string added);

    [LibraryImport("libc", EntryPoint = "flock")]
    private static partial int Lock(SafeFileHandle file, int operation);
}
