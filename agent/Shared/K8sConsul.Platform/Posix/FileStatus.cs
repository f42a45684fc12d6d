using System.Runtime.InteropServices;

namespace K8sConsul.Posix;

/// <summary>What .NET does not tell about a file.</summary>
public static partial class FileStatus
{
    // The layout of statx is the same on every architecture; that of stat is not.
    private const int StatxSize = 256;
    private const int AtCurrentFolder = -100;
    private const int WithoutFollowing = 0x100;
    private const uint BasicStats = 0x7ff;
    private const int UserOffset = 0x14;
    private const int GroupOffset = 0x18;
    private const int ModeOffset = 0x1c;
    private const int KindMask = 0xf000;
    private const int RegularFile = 0x8000;

    /// <summary>Null when there is no such file, and on other systems than Linux.</summary>
    /// <param name="path">The file.</param>
    /// <param name="followLinks">Otherwise it is the owner of a link itself.</param>
    public static unsafe (int User, int Group)? OwnerOf(string path, bool followLinks = true)
    {
        byte* buffer = stackalloc byte[StatxSize];
        return HostSystem.UsesLinuxCalls && Statx(AtCurrentFolder, path, followLinks ? 0 : WithoutFollowing, BasicStats, buffer) == 0
            ? (*(int*)(buffer + UserOffset), *(int*)(buffer + GroupOffset))
            : null;
    }

    /// <summary>No pipe or device: opening one of those may wait, or do something, and renaming a file to its name removes it.</summary>
    /// <param name="path">The file.</param>
    /// <param name="followLinks">Otherwise a link is not regular either.</param>
    public static unsafe bool IsRegular(string path, bool followLinks = false)
    {
        if (!HostSystem.UsesLinuxCalls)
        {
            // .NET does not tell pipes and devices from files, so only their usual folder is recognized.
            var file = new FileInfo(path);
            return file.Exists && (followLinks || file.LinkTarget is null) && !file.FullName.StartsWith("/dev/", StringComparison.Ordinal);
        }

        byte* buffer = stackalloc byte[StatxSize];
        return Statx(AtCurrentFolder, path, followLinks ? 0 : WithoutFollowing, BasicStats, buffer) == 0
            && (*(ushort*)(buffer + ModeOffset) & KindMask) == RegularFile;
    }

    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static unsafe partial int Statx(int folder, string path, int flags, uint mask, byte* buffer);
}
