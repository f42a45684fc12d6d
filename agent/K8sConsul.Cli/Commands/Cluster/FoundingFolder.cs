using K8sConsul.Storage;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>Where <c>cluster init</c> writes the first log. It exists only while the command is unfinished.</summary>
/// <param name="restores">A restore has a folder of another name, so that no other run takes it for its own.</param>
internal sealed class FoundingFolder(Machine machine, bool restores)
{
    private const string Log = "raft";
    private const string NodeId = "node-id";

    public string Path { get; } = machine.InData(restores ? "restoring" : "founding");

    public bool Exists => Directory.Exists(Path);

    /// <summary>Leaves the folder empty, and closed to the agent's user.</summary>
    public void Prepare()
    {
        machine.Account.CreateDataFolder(machine.DataDirectory);
        Delete();
        AgentAccount.CreatePrivateFolder(Path);
    }

    /// <summary>Moves the node ID and then the log into the data directory.</summary>
    public void Install()
    {
        AgentAccount.RequireNoLink(Path);

        // A node that had an ID before has kept it.
        if (File.Exists(Inside(NodeId)))
        {
            machine.Account.WriteData(machine.InData(NodeId), File.ReadAllText(Inside(NodeId)));
        }

        machine.Account.HandOver(Inside(Log));
        Directory.Move(Inside(Log), machine.InData(Log));
        PhysicalFileSystem.Instance.FlushDirectory(machine.DataDirectory);
        DeleteBoth();
    }

    /// <summary>Also deletes what an interrupted run of the other kind has left.</summary>
    public void DeleteBoth()
    {
        new FoundingFolder(machine, !restores).Delete();
        Delete();
    }

    public void Delete()
    {
        if (Exists)
        {
            Directory.Delete(Path, recursive: true);
        }
    }

    private string Inside(string name) => System.IO.Path.Combine(Path, name);
}
