using K8sConsul.Posix;

namespace K8sConsul.TemplateRunner.Writing;

/// <summary>Whose a file is, and who may do what with it.</summary>
internal readonly record struct FileState(UnixFileMode Mode, int User, int Group)
{
    /// <summary>Null when there is no such file.</summary>
    public static FileState? Of(string path)
    {
        if (!File.Exists(path))
        {
            return null;
        }

        if (!HostSystem.UsesLinuxCalls)
        {
            return new FileState(FileModes.Of(path), FileOwner.Unchanged, FileOwner.Unchanged);
        }

        return FileStatus.OwnerOf(path) is { } owner ? new FileState(FileModes.Of(path), owner.User, owner.Group) : null;
    }
}
