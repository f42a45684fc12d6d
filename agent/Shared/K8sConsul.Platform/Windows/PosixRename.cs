using System.Buffers.Binary;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace K8sConsul.Windows;

/// <summary>Renames a file over one that others have open, provided that they allow deletion, as virus scanners and indexers do.</summary>
internal static class PosixRename
{
    /// <summary>FILE_RENAME_FLAG_REPLACE_IF_EXISTS and FILE_RENAME_FLAG_POSIX_SEMANTICS.</summary>
    private const int Flags = 0x1 | 0x2;

    // FILE_RENAME_INFO of a 64-bit process.
    private const int NameLengthAt = 16;
    private const int NameAt = 20;
    private const int HeaderBytes = 24;

    /// <returns>False also on a file system that cannot do it.</returns>
    public static bool TryReplace(string source, string target)
    {
        byte[] name = Encoding.Unicode.GetBytes(Path.GetFullPath(target));
        byte[] information = new byte[HeaderBytes + name.Length];
        BinaryPrimitives.WriteInt32LittleEndian(information, Flags);
        BinaryPrimitives.WriteInt32LittleEndian(information.AsSpan(NameLengthAt), name.Length);
        name.CopyTo(information, NameAt);

        const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;
        using SafeFileHandle file = Kernel32.CreateFile(source, Kernel32.DeleteAccess, Shared, 0, FileMode.Open, flags: 0, template: 0);
        return !file.IsInvalid && Kernel32.SetFileInformationByHandle(file, Kernel32.FileRenameInfoEx, information, information.Length);
    }
}
