using System.Runtime.InteropServices;

namespace K8sConsul.Storage;

/// <summary>The device and inode that a path leads to. While a file is open, no other file can get its inode.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly partial record struct FileIdentity(ulong Device, ulong Inode)
{
    // The layout of statx is the same on every architecture; that of stat is not.
    private const int StatxBytes = 256;
    private const int InodeOffset = 0x20;
    private const int DeviceOffset = 0x88;
    private const int AtCurrentDirectory = -100;

    /// <summary>AT_STATX_DONT_SYNC: a network file system answers from its cache.</summary>
    private const int WithoutSync = 0x4000;

    /// <summary>STATX_INO. Asking for timestamps would make the kernel update them more often at writes.</summary>
    private const uint InodeOnly = 0x100;

    private const int NoSuchFile = 2;
    private const int NotADirectory = 20;

    /// <summary>Of a path that leads to no file.</summary>
    private static FileIdentity Missing => default;

    /// <returns>Null if the system does not tell, as in a sandbox without statx.</returns>
    public static unsafe FileIdentity? Of(string path)
    {
        if (!LinuxCalls.AreUsed)
        {
            return null;
        }

        byte* status = stackalloc byte[StatxBytes];
        if (Statx(AtCurrentDirectory, path, WithoutSync, InodeOnly, status) == 0)
        {
            return new FileIdentity(*(ulong*)(status + DeviceOffset), *(ulong*)(status + InodeOffset));
        }

        return Marshal.GetLastPInvokeError() is NoSuchFile or NotADirectory ? Missing : null;
    }

    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static unsafe partial int Statx(int directory, string path, int flags, uint mask, byte* status);
}
