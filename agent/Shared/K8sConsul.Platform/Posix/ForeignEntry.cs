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
    public static ForeignEntry? FindOn(string path)
    {
        var names = new Stack<string>(path.Split('/').Reverse());
        string reached = "/";
        int links = 0;
        while (names.TryPop(out string? name))
        {
            string next = System.IO.Path.GetFullPath(System.IO.Path.Join(reached, name));
            if (FileStatus.OwnerOf(next, followLinks: false) is not { } owner)
            {
                return null;
            }

            if (owner.User != Root)
            {
                return new ForeignEntry(next, owner.User, owner.Group);
            }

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

        return null;
    }
}
