using System.Text;
using K8sConsul.Agent.Hosting;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>The user that the agent runs as. Files with secrets are written so that it can read them, and other users cannot.</summary>
/// <remarks>
/// The agent may be hostile, and can replace any folder of its own with a link at any moment. So root uses the configuration folders only
/// if they are root's alone, and the <see cref="DataFolder"/> only with the agent's rights.
/// </remarks>
internal sealed class AgentAccount
{
    private const UnixFileMode PrivateFolder = FileModes.OwnerOnly | UnixFileMode.UserExecute;
    private const UnixFileMode GroupMayEnter = UnixFileMode.GroupRead | UnixFileMode.GroupExecute;

    /// <summary>Null if the agent runs as the user of this process.</summary>
    private readonly (int User, int Group)? _agent;

    /// <summary>Only the package's group is known to have no member but the agent.</summary>
    private readonly bool _isPackaged;

    private AgentAccount((int User, int Group)? agent, bool isPackaged = false)
    {
        _agent = agent;
        _isPackaged = isPackaged;
    }

    /// <summary>Of an agent that runs as the user of this process.</summary>
    public static AgentAccount Own { get; } = new(agent: null);

    public bool IsOtherUser => _agent is not null;

    private static bool IsRoot => Environment.IsPrivilegedProcess && HostSystem.UsesLinuxCalls;

    /// <summary>Root works for the user of the package's unit, or else for the user who can change the data directory.</summary>
    public static AgentAccount Find(EnrolledPaths paths, string dataDirectory, bool isPackaged)
    {
        if (!IsRoot)
        {
            return Own;
        }

        if (isPackaged
            && FileOwner.TryFind(SystemdUnit.User, "/etc/passwd", out int user)
            && FileOwner.TryFind(SystemdUnit.User, "/etc/group", out int group))
        {
            return new AgentAccount((user, group), isPackaged: true);
        }

        // The owner of an earlier enrolment could have edited its data_dir.
        return (ForeignEntry.FindOn(paths.Config) ?? ForeignEntry.FindOn(dataDirectory)) is { } entry
            ? new AgentAccount((entry.User, FileOwner.FindPrimaryGroup(entry.User) ?? entry.Group))
            : Own;
    }

    /// <exception cref="CommandFailedException">This process is root, and another user can change where the path leads.</exception>
    public static void RequireTrusted(string configFolder)
    {
        if (!IsRoot)
        {
            return;
        }

        string path = Path.GetFullPath(configFolder);
        if (ForeignEntry.FindOn(path) is { } entry)
        {
            throw new CommandFailedException(
                $"{entry.Path} belongs to the user with the ID {entry.User}, who could redirect what root writes. "
                + "Give it to root, or run the command as that user.");
        }

        if (ForeignEntry.FindSharedOn(path) is { } shared)
        {
            throw new CommandFailedException(
                $"Other users may write to {shared}, and could redirect what root writes. Run \"chmod go-w {shared}\" first.");
        }
    }

    /// <summary>The whole process has only the agent's rights, until the result is disposed. Calls cannot be nested.</summary>
    public EffectiveUser? Assume() => _agent is { } agent ? EffectiveUser.Become(agent.User, agent.Group) : null;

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
            FileOwner.Change(path, FileOwner.Unchanged, agent.Group);
            FileModes.Set(path, PrivateFolder | GroupMayEnter);
        }
    }

    /// <summary>Replaces a file of the configuration atomically. It is read-only for the agent.</summary>
    public void WriteConfig(string path, string content) => PrivateFile.Replace(path, Encoding.UTF8.GetBytes(content), LetAgentRead);

    /// <summary>Does what systemd does at the unit's start. Root gives away no other folder, because the agent could name any.</summary>
    public void CreateStateDirectory(string dataDirectory)
    {
        if (_isPackaged && _agent is { } agent && dataDirectory == SystemdUnit.DataDirectory && ForeignEntry.FindOn(dataDirectory) is null)
        {
            // systemd gives the agent the content only if the folder itself has another owner.
            CreatePrivateFolder(dataDirectory);
            if (Directory.EnumerateFileSystemEntries(dataDirectory).All(static entry => Path.GetFileName(entry) == "lost+found"))
            {
                FileOwner.Change(dataDirectory, agent.User, agent.Group);
            }
        }
    }

    /// <summary>Creates a folder that only the present user of this process can open. One that exists keeps its mode.</summary>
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

    private void LetAgentRead(string file)
    {
        if (_agent is { } agent)
        {
            FileOwner.Change(file, _isPackaged ? FileOwner.Unchanged : agent.User, agent.Group);
            FileModes.Set(file, _isPackaged ? FileModes.OwnerOnly | UnixFileMode.GroupRead : UnixFileMode.UserRead);
        }
    }
}
