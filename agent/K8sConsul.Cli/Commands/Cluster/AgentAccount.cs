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

    /// <summary>Only the package's group is known to have no member but the agent.</summary>
    private readonly bool _hasOwnGroup;

    private AgentAccount((int User, int Group)? agent, bool hasOwnGroup = false)
    {
        _agent = agent;
        _hasOwnGroup = hasOwnGroup;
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
            return new AgentAccount((user, group), hasOwnGroup: true);
        }

        return new AgentAccount(FileStatus.OwnerOf(dataDirectory) is { User: not Root } owner ? owner : null);
    }

    /// <summary>Creates a folder for configuration. One that exists keeps its owner and its mode.</summary>
    public void CreateConfigFolder(string path)
    {
        if (Directory.Exists(path))
        {
            return;
        }

        CreatePrivateFolder(path);
        if (_agent is { } agent)
        {
            Ownership.Change(path, FileOwner.Unchanged, agent.Group);
            FileModes.Set(path, PrivateFolder | GroupMayEnter);
        }
    }

    /// <summary>Replaces a file of the configuration atomically. It is read-only for the agent.</summary>
    public void WriteConfig(string path, string content) => Replace(path, content, LetAgentRead);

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
    public void WriteData(string path, string content) => Replace(path, content, GiveToAgent);

    /// <summary>Gives the agent a file, or a folder with its content. The folder comes last, so the agent cannot add links to it.</summary>
    public void HandOver(string path)
    {
        if (_agent is not { } agent)
        {
            return;
        }

        foreach (string entry in Directory.Exists(path) && !IsLink(path) ? Directory.GetFileSystemEntries(path) : [])
        {
            HandOver(entry);
        }

        Ownership.Change(path, agent.User, agent.Group);
    }

    /// <summary>Refuses a link in the data directory, by which the agent's user could make root write elsewhere.</summary>
    /// <exception cref="CommandFailedException">The path is a link.</exception>
    public static void RequireNoLink(string path)
    {
        if (IsLink(path))
        {
            throw new CommandFailedException($"{path} is a symbolic link. Remove it, or put a folder in its place.");
        }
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

    private static bool IsLink(string path) => new FileInfo(path).LinkTarget is not null;

    private static void Replace(string path, string content, Action<FileStream> grant)
    {
        string temporary = path + ".tmp";
        File.Delete(temporary);
        using (FileStream file = FileModes.CreatePrivate(temporary))
        {
            file.Write(Encoding.UTF8.GetBytes(content));
            grant(file);
            file.Flush(flushToDisk: true);
        }

        NativeFiles.Replace(temporary, path);
        PhysicalFileSystem.Instance.FlushDirectory(Path.GetDirectoryName(path)!);
    }

    private void GiveToAgent(FileStream file)
    {
        if (_agent is { } agent)
        {
            Ownership.Change(file, agent.User, agent.Group);
        }
    }

    private void LetAgentRead(FileStream file)
    {
        if (_agent is not { } agent || OperatingSystem.IsWindows())
        {
            return;
        }

        Ownership.Change(file, _hasOwnGroup ? FileOwner.Unchanged : agent.User, agent.Group);
        File.SetUnixFileMode(file.SafeFileHandle, _hasOwnGroup ? FileModes.OwnerOnly | UnixFileMode.GroupRead : UnixFileMode.UserRead);
    }
}
