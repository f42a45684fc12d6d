using System.Net.Sockets;
using System.Text;
using K8sConsul.Posix;

namespace K8sConsul.Agent.Http;

/// <summary>Who may use a unix socket. Empty texts leave what the system gives.</summary>
/// <param name="User">Name or number of the user who owns it.</param>
/// <param name="Group">Name or number of its group.</param>
/// <param name="Mode">Octal digits.</param>
public sealed record UnixSocketAccess(string User, string Group, string Mode)
{
    public static readonly UnixSocketAccess Usual = new(string.Empty, string.Empty, string.Empty);
}

/// <summary>Binds unix sockets.</summary>
internal static class UnixSocketFile
{
    private const string Failure = "Failed setting up socket: ";

    /// <summary>What fits into <c>sun_path</c> with its final zero.</summary>
    private static int PathBytesMax => OperatingSystem.IsMacOS() ? 103 : 107;

    /// <summary>A socket with its final owner and mode, which nobody can connect to before it listens.</summary>
    /// <exception cref="SocketException">Somebody else listens there, or the path cannot be had.</exception>
    /// <exception cref="IOException">Owner or mode cannot be set.</exception>
    public static Socket Bind(string path, UnixSocketAccess access)
    {
        RemoveLeftover(path);
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Bind(new UnixDomainSocketEndPoint(path));
            ChangeOwner(path, access, FileOwner.Change);
            SetMode(path, access.Mode);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <returns>Why no machine can have a socket with this path and mode, or null.</returns>
    public static string? FindError(string path, string mode)
    {
        if (!Path.IsPathRooted(path))
        {
            return $"{Failure}the path \"{path}\" is not absolute";
        }

        int bytes = Encoding.UTF8.GetByteCount(path);
        if (bytes > PathBytesMax)
        {
            return $"{Failure}the path \"{path}\" has {bytes} bytes, and the limit is {PathBytesMax}";
        }

        return TryParseMode(mode, out _) ? null : InvalidMode(mode);
    }

    /// <summary>Fails as <see cref="Bind"/> would for the owner, but changes nothing.</summary>
    /// <exception cref="IOException">The user or the group is unknown, or this process may not give a file to them.</exception>
    public static void CheckOwner(string path, UnixSocketAccess access) =>
        ChangeOwner(path, access, static (_, user, group) => FileOwner.CheckChange(user, group));

    /// <summary>Whether the path is taken by something that an agent does not replace. Sockets have no length.</summary>
    public static bool IsOtherFile(string path) => Path.Exists(path) && !MayBeSocket(path);

    private static bool MayBeSocket(string path) => new FileInfo(path) is { Exists: true, Length: 0 };

    /// <summary>An agent that was killed leaves its socket's file, and no other can be bound in its place.</summary>
    private static void RemoveLeftover(string path)
    {
        if (!MayBeSocket(path))
        {
            return;
        }

        // Without blocking, as a program that hangs may not accept for ever. It is alive all the same.
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { Blocking = false };
        try
        {
            probe.Connect(new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException refused) when (refused.SocketErrorCode == SocketError.ConnectionRefused)
        {
            File.Delete(path);
        }
        catch (SocketException)
        {
            // The binding fails and tells why.
        }
    }

    private static void ChangeOwner(string path, UnixSocketAccess access, Action<string, int, int> change)
    {
        int user = FileOwner.Unchanged;
        int group = FileOwner.Unchanged;
        if (access.User.Length > 0 && !FileOwner.TryFind(access.User, "/etc/passwd", out user))
        {
            throw new IOException($"{Failure}failed to look up user {access.User}: user: unknown user {access.User}");
        }

        if (access.Group.Length > 0 && !FileOwner.TryFind(access.Group, "/etc/group", out group))
        {
            throw new IOException($"{Failure}invalid group specified: {access.Group}");
        }

        if (user == FileOwner.Unchanged && group == FileOwner.Unchanged)
        {
            return;
        }

        try
        {
            change(path, user, group);
        }
        catch (IOException failure)
        {
            throw new IOException($"{Failure}failed setting ownership to {user}:{group} on \"{path}\": {failure.Message}", failure);
        }
    }

    private static void SetMode(string path, string mode)
    {
        if (mode.Length == 0 || OperatingSystem.IsWindows())
        {
            return;
        }

        File.SetUnixFileMode(path, TryParseMode(mode, out UnixFileMode parsed) ? parsed : throw new IOException(InvalidMode(mode)));
    }

    private static bool TryParseMode(string text, out UnixFileMode mode)
    {
        mode = UnixFileMode.None;
        int bits = 0;
        foreach (char digit in text)
        {
            if (digit is < '0' or > '7' || bits > 0x1ff)
            {
                return false;
            }

            bits = (bits * 8) + (digit - '0');
        }

        mode = (UnixFileMode)bits;
        return true;
    }

    private static string InvalidMode(string mode) => $"{Failure}invalid mode specified: {mode}";
}
