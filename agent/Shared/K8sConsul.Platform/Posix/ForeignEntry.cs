namespace K8sConsul.Posix;

/// <summary>A folder, link or file that does not belong to root. Its owner decides where each path through it leads.</summary>
public sealed record ForeignEntry(string Path, int User, int Group)
{
    private const int Root = 0;

    /// <summary>Linux follows no more in one path.</summary>
    private const int LinksMax = 40;

    /// <summary>Finds the first one on the way to a path. It follows only root's links, so no other user can change the result.</summary>
    /// <param name="path">A full path, which need not exist.</param>
    /// <returns>Null if all that exists of the path belongs to root, and on other systems than Linux.</returns>
    /// <exception cref="IOException">The links form a loop.</exception>
    public static ForeignEntry? FindOn(string path) => EntriesOn(path).FirstOrDefault(static entry => entry.User != Root);

    /// <summary>Finds the first folder on the way to a path, or at its end, in which other users than root may replace entries.</summary>
    /// <param name="path">A full path of a folder, for which <see cref="FindOn"/> finds nothing.</param>
    public static string? FindSharedOn(string path)
    {
        ForeignEntry[] folders = [.. EntriesOn(path).Where(static entry => new FileInfo(entry.Path).LinkTarget is null)];
        string? resolved = Directory.Exists(path) ? folders.LastOrDefault()?.Path : null;
        foreach (ForeignEntry entry in folders)
        {
            UnixFileMode mode = FileModes.Of(entry.Path);
            bool isWritable = mode.HasFlag(UnixFileMode.OtherWrite) || (mode.HasFlag(UnixFileMode.GroupWrite) && entry.Group != Root);

            // In a folder such as /tmp, others can add entries, but cannot replace those of root.
            bool protectsPath = mode.HasFlag(UnixFileMode.StickyBit) && entry.Path != resolved;
            if (isWritable && !protectsPath)
            {
                return entry.Path;
            }
        }

        return null;
    }

    /// <summary>Each entry that exists on the way to a path, including those of root.</summary>
    private static IEnumerable<ForeignEntry> EntriesOn(string path)
    {
        var names = new Stack<string>(path.Split('/').Reverse());
        string reached = "/";
        int links = 0;
        while (names.TryPop(out string? name))
        {
            string next = System.IO.Path.GetFullPath(System.IO.Path.Join(reached, name));
            if (FileStatus.OwnerOf(next, followLinks: false) is not { } owner)
            {
                yield break;
            }

            yield return new ForeignEntry(next, owner.User, owner.Group);
            if (new FileInfo(next).LinkTarget is not { } target)
            {
                reached = next;
                continue;
            }

            if (++links > LinksMax)
            {
                throw new IOException($"{path} has too many levels of symbolic links.");
            }

            reached = target.StartsWith('/') ? "/" : reached;
            foreach (string part in target.Split('/').Reverse())
            {
                names.Push(part);
            }
        }
    }
}
