using K8sConsul.Storage;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>Where <c>cluster init</c> writes the first log. It exists only while the command is unfinished.</summary>
internal sealed class FoundingFolder(Machine machine)
{
    private const string Log = "raft";
    private const string NodeId = "node-id";

    public string Path { get; } = machine.InData("founding");

    public bool Exists => Directory.Exists(Path);

    /// <summary>Whether the data directory has the log of a cluster. A server that waits to be added has one without an ID.</summary>
    public bool HasCluster => File.Exists(System.IO.Path.Combine(machine.InData(Log), "cluster-id"));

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
        // A node that had an ID before has kept it.
        if (File.Exists(Inside(NodeId)))
        {
            machine.Account.WriteData(machine.InData(NodeId), File.ReadAllText(Inside(NodeId)));
        }

        machine.Account.HandOver(Inside(Log));
        Directory.Move(Inside(Log), machine.InData(Log));
        PhysicalFileSystem.Instance.FlushDirectory(machine.DataDirectory);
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
