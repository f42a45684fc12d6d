using System.Text;
using K8sConsul.Clustering.Choice;
using K8sConsul.Raft;
using K8sConsul.Storage;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Cluster;

/// <summary>
/// Keeps the <see cref="ClusterMemory"/> of a client agent: its cluster in <c>cluster-id</c>, and the others in <c>other-clusters</c>, one
/// ID in each line. Release 2.2 reads only the first file. Without them an agent chooses as a new one does, so a failure does not stop it.
/// </summary>
/// <param name="dataDirectory">Empty if the agent has none.</param>
internal sealed partial class ClusterMemoryFiles(string dataDirectory, ILogger logger)
{
    /// <summary>A line is never longer than 64 bytes.</summary>
    private const int OthersBytesMax = 64 * ClusterMemory.BesideMax;

    private readonly PhysicalFileSystem _files = PhysicalFileSystem.Instance;
    private readonly ClusterIdFile _own = new(PhysicalFileSystem.Instance, dataDirectory);
    private readonly string _othersPath = Path.Combine(dataDirectory, "other-clusters");

    public ClusterMemory Load()
    {
        ClusterId? own = null;
        List<ClusterId> others = [];
        try
        {
            // The list says nothing without the cluster that the others ran beside.
            own = Directory.Exists(dataDirectory) ? _own.Read()?.Id : null;
            if (own is not null && File.Exists(_othersPath))
            {
                others = ReadOthers();
            }
        }
        catch (StorageDamagedException)
        {
            // The exception's advice is for servers.
            LogIdDamaged(_own.Path);
        }
        catch (StorageException failure)
        {
            LogFailed(failure.Message);
        }

        // Release 2.2 may have moved the agent to one of the others.
        others.RemoveAll(other => other == own);
        return new ClusterMemory(own, others);
    }

    /// <returns>False if the disk has failed.</returns>
    public bool TryStore(ClusterMemory memory)
    {
        if (dataDirectory.Length == 0 || memory.Cluster is null)
        {
            return true;
        }

        try
        {
            // An agent that is given its node ID may not have written anything yet.
            _files.CreateDirectory(dataDirectory);

            // The list comes first, so that a crash leaves no new cluster with the list of another.
            if (memory.Beside.Count > 0 || File.Exists(_othersPath))
            {
                WriteOthers(memory.Beside);
            }

            _own.Write(new ClusterIdentity(memory.Cluster));
            return true;
        }
        catch (StorageException failure)
        {
            LogFailed(failure.Message);
            return false;
        }
    }

    private List<ClusterId> ReadOthers()
    {
        using IStorageFile file = _files.Open(_othersPath, isWritable: false);
        byte[] content = new byte[OthersBytesMax];
        string[] lines = Encoding.ASCII.GetString(content, 0, file.Read(0, content)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        List<ClusterId> others = [.. lines.Select(ClusterId.Parse).OfType<ClusterId>()];
        if (others.Count < lines.Length)
        {
            LogLinesDamaged(_othersPath);
        }

        return others;
    }

    private void WriteOthers(IReadOnlyList<ClusterId> others)
    {
        string temporary = _othersPath + ".tmp";
        using (IStorageFile file = _files.Create(temporary))
        {
            file.Write(0, Encoding.ASCII.GetBytes(string.Concat(others.Select(static id => $"{id}\n"))));
            file.Flush();
        }

        _files.Rename(temporary, _othersPath);
        _files.FlushDirectory(dataDirectory);
    }

    [LoggerMessage(3403, LogLevel.Warning, "cannot keep the cluster ID over a restart: error=\"{Error}\"")]
    private partial void LogFailed(string error);

    [LoggerMessage(3405, LogLevel.Warning, "the stored cluster ID is damaged, choosing a cluster as a new agent does: file={File}")]
    private partial void LogIdDamaged(string file);

    [LoggerMessage(3406, LogLevel.Warning, "ignoring damaged lines in the list of other clusters: file={File}")]
    private partial void LogLinesDamaged(string file);
}
