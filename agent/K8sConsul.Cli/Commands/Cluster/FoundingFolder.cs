namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>Where <c>cluster init</c> writes the first log. It exists only while the command is unfinished.</summary>
/// <param name="restores">A restore has a folder of another name, so that no other run takes it for its own.</param>
internal sealed class FoundingFolder(DataFolder data, bool restores)
{
    private const string Log = "raft";
    private const string NodeId = "node-id";

    private readonly string _name = restores ? "restoring" : "founding";

    public string Path => data.PathOf(_name);

    public bool Exists => data.Has(_name);

    /// <summary>Leaves the folder empty.</summary>
    public void Prepare() => data.Clear(_name);

    /// <summary>Moves the node ID and then the log into the data directory.</summary>
    public void Install()
    {
        // A node that had an ID before has kept it.
        if (data.Read(Inside(NodeId)) is { Length: > 0 } id)
        {
            data.Write(NodeId, id);
        }

        data.Move(Inside(Log), Log);
        DeleteBoth();
    }

    /// <summary>Also deletes what an interrupted run of the other kind has left.</summary>
    public void DeleteBoth()
    {
        new FoundingFolder(data, !restores).Delete();
        Delete();
    }

    public void Delete() => data.Delete(_name);

    private string Inside(string name) => System.IO.Path.Combine(_name, name);
}
