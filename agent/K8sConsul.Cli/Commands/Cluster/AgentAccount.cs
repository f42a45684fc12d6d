using System.Text;
using K8sConsul.Posix;
using K8sConsul.Storage;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>Writes files with secrets, so that the agent's user can read them and other users cannot.</summary>
internal sealed class AgentAccount
{
    private const int Root = 0;
    private const UnixFileMode PrivateFolder = FileModes.OwnerOnly | UnixFileMode.UserExecute;
    private const UnixFileMode GroupMayEnter = UnixFileMode.GroupRead | UnixFileMode.GroupExecute;

    /// <summary>Null if the agent runs as the user of this process.</summary>
    private readonly (int User, int Group)? _agent;

    private AgentAccount((int User, int Group)? agent)
    {
        _agent = agent;
    }

    /// <summary>Root writes for the user of the package's unit, or else for the owner of the data directory.</summary>
    public static AgentAccount Find(string dataDirectory, bool isPackaged)
    {
        if (!Environment.IsPrivilegedProcess || !HostSystem.UsesLinuxCalls)
        {
            return new AgentAccount(agent: null);
        }

        if (isPackaged
            && FileOwner.TryFind(SystemdUnit.User, "/etc/passwd", out int user)
            && FileOwner.TryFind(SystemdUnit.User, "/etc/group", out int group))
        {
            return new AgentAccount((user, group));
        }

        return new AgentAccount(FileStatus.OwnerOf(dataDirectory) is { User: not Root } owner ? owner : null);
    }

    /// <summary>Creates a folder for configuration. One that exists keeps its owner and its mode.</summary>
    public void CreateConfigFolder(string path)
    {
        if (!Directory.Exists(path))
        {
            CreatePrivateFolder(path);
            Share(path, PrivateFolder | GroupMayEnter);
        }
    }

    /// <summary>Replaces a file of the configuration atomically. The agent can read it, but not change it.</summary>
    public void WriteConfig(string path, string content) =>
        Replace(path, content, written => Share(written, FileModes.OwnerOnly | UnixFileMode.GroupRead));

    /// <summary>Creates a folder that belongs to the agent. One that exists keeps its owner and its mode.</summary>
    public void CreateDataFolder(string path)
    {
        if (!Directory.Exists(path))
        {
            CreatePrivateFolder(path);
            HandOver(path);
        }
    }

    /// <summary>Replaces a file of the data directory atomically.</summary>
    public void WriteData(string path, string content) => Replace(path, content, HandOver);

    /// <summary>Gives the agent a file, or a folder with its content. The folder comes last, so the agent cannot add links to it.</summary>
    public void HandOver(string path)
    {
        if (_agent is not { } agent)
        {
            return;
        }

        foreach (string entry in Directory.Exists(path) ? Directory.GetFileSystemEntries(path) : [])
        {
            HandOver(entry);
        }

        FileOwner.Change(path, agent.User, agent.Group);
    }

    /// <summary>Creates a folder that only the user of this process can open.</summary>
    public static void CreatePrivateFolder(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            FileModes.PreparePrivateFolder(path);
            return;
        }

        OwnerWritable.CreateDirectory(Path.GetDirectoryName(path)!);
        Directory.CreateDirectory(path, PrivateFolder);
    }

    private static void Replace(string path, string content, Action<string> grant)
    {
        string temporary = path + ".tmp";
        File.Delete(temporary);
        using (FileStream file = FileModes.CreatePrivate(temporary))
        {
            file.Write(Encoding.UTF8.GetBytes(content));
            file.Flush(flushToDisk: true);
        }

        grant(temporary);
        NativeFiles.Replace(temporary, path);
        PhysicalFileSystem.Instance.FlushDirectory(Path.GetDirectoryName(path)!);
    }

    private void Share(string path, UnixFileMode mode)
    {
        if (_agent is { } agent)
        {
            FileOwner.Change(path, FileOwner.Unchanged, agent.Group);
            FileModes.Set(path, mode);
        }
    }
}
