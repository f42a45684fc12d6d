using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace K8sConsul.Posix;

/// <summary>Users and groups of this machine, and files given to them.</summary>
public static class FileOwner
{
    /// <summary>Leaves user or group as it is.</summary>
    public const int Unchanged = -1;

    /// <summary>The number of a user or a group, given as that number or by its name in a file such as <c>/etc/passwd</c>.</summary>
    public static bool TryFind(string nameOrId, string file, out int id)
    {
        if (int.TryParse(nameOrId, NumberStyles.None, CultureInfo.InvariantCulture, out id))
        {
            return true;
        }

        // NAME:PASSWORD:ID:...
        string? line = File.ReadLines(file).FirstOrDefault(line => line.StartsWith(nameOrId + ":", StringComparison.Ordinal));
        return line?.Split(':') is [_, _, var number, ..]
            && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out id);
    }

    /// <returns>Null if <c>/etc/passwd</c> does not have the user.</returns>
    public static int? FindPrimaryGroup(int user)
    {
        const string Users = "/etc/passwd";
        foreach (string line in File.Exists(Users) ? File.ReadLines(Users) : [])
        {
            // NAME:PASSWORD:ID:GROUP:...
            if (line.Split(':') is [_, _, var id, var primary, ..]
                && id == user.ToString(CultureInfo.InvariantCulture)
                && int.TryParse(primary, NumberStyles.None, CultureInfo.InvariantCulture, out int group))
            {
                return group;
            }
        }

        return null;
    }

    /// <summary>Gives a file to a user and a group.</summary>
    /// <exception cref="IOException">Most often only root may do so.</exception>
    public static void Change(string path, int user, int group)
    {
        if (NativeMethods.ChangeOwner(path, user, group) != 0)
        {
            throw new IOException(Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError()));
        }
    }

    /// <summary>Fails if <see cref="Change"/> would not be permitted. Only Linux can tell, by a socket without a name.</summary>
    /// <exception cref="IOException">This process may not give a file to that user or group.</exception>
    public static void CheckChange(int user, int group)
    {
        if (!HostSystem.UsesLinuxCalls)
        {
            return;
        }

        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        if (NativeMethods.ChangeOwner((int)socket.Handle, user, group) != 0
            && Marshal.GetLastPInvokeError() == NativeMethods.ErrorNotPermitted)
        {
            throw new IOException(Marshal.GetPInvokeErrorMessage(NativeMethods.ErrorNotPermitted));
        }
    }
}
