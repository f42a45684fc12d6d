using K8sConsul.Windows;

namespace K8sConsul.Posix;

/// <summary>Who may use a file, stated as a mode of Unix.</summary>
/// <remarks>
/// Windows has two cases. A mode that denies reading to others gives a <see cref="PrivateAccess"/>, and any other mode the access list
/// of the folder.
/// </remarks>
public static class FileModes
{
    public const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    public const UnixFileMode ReadableByAll = OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>A new file has the mode from its first moment, and an existing one keeps its own.</summary>
    public static FileStream Open(string path, FileStreamOptions options, UnixFileMode mode)
    {
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = mode;
            return new FileStream(path, options);
        }

        return IsPrivate(mode) ? PrivateAccess.Open(path, options) : new FileStream(path, options);
    }

    /// <summary>For a file with tokens or keys.</summary>
    public static FileStream CreatePrivate(string path, FileMode mode = FileMode.CreateNew) =>
        Open(path, new FileStreamOptions { Mode = mode, Access = FileAccess.Write }, OwnerOnly);

    /// <summary>For a folder of ours, whose files get mode 0600 on Unix. On Windows they inherit from it, so it is created here.</summary>
    public static void PreparePrivateFolder(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            PrivateAccess.CreateFolder(path);
        }
    }

    public static UnixFileMode Of(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            return PrivateAccess.IsOn(path) ? OwnerOnly : ReadableByAll;
        }

        return File.GetUnixFileMode(path);
    }

    /// <summary>Whether a file needs no change. On Windows, the list of its folder may be private too.</summary>
    /// <param name="actual">From <see cref="Of"/>.</param>
    public static bool Satisfies(UnixFileMode actual, UnixFileMode wanted) =>
        OperatingSystem.IsWindows() ? IsPrivate(actual) || !IsPrivate(wanted) : actual == wanted;

    public static void Set(string path, UnixFileMode mode)
    {
        if (OperatingSystem.IsWindows())
        {
            PrivateAccess.Set(path, IsPrivate(mode));
        }
        else
        {
            File.SetUnixFileMode(path, mode);
        }
    }

    /// <summary>Gives a file the permissions of the one that it will replace. On Windows that is the whole access list.</summary>
    /// <param name="formerMode">From <see cref="Of"/>.</param>
    public static void Keep(string path, string former, UnixFileMode formerMode)
    {
        if (OperatingSystem.IsWindows())
        {
            PrivateAccess.Copy(former, path);
        }
        else
        {
            File.SetUnixFileMode(path, formerMode);
        }
    }

    /// <summary>Copies a file with its permissions, over an existing one. Windows alone would give the copy those of its folder.</summary>
    public static void Copy(string source, string target)
    {
        if (!OperatingSystem.IsWindows())
        {
            File.Copy(source, target, overwrite: true);
            return;
        }

        using (FileStream original = File.OpenRead(source))
        using (FileStream copy = CreatePrivate(target, FileMode.Create))
        {
            original.CopyTo(copy);
        }

        PrivateAccess.Copy(source, target);
    }

    private static bool IsPrivate(UnixFileMode mode) => !mode.HasFlag(UnixFileMode.OtherRead);
}
