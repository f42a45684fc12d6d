using System.Globalization;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Posix;
using K8sConsul.Server.Consensus;
using K8sConsul.Storage;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>The node's UUID: configured, or made once, of the machine's own where that is allowed, and kept in <c>data_dir/node-id</c>.</summary>
internal static class NodeIdentity
{
    private const string FileName = "node-id";
    private const int UuidLength = 36;

    /// <summary>0755, as in Consul.</summary>
    private const UnixFileMode DirectoryMode = (UnixFileMode)0b111_101_101;

    /// <summary>What is wrong with a configured ID, or null.</summary>
    public static string? FindError(IdentityConfig identity) => identity.NodeId.Length == 0 || Guid.TryParseExact(identity.NodeId, "D", out _)
        ? null
        : $"failed to setup node ID: specified NodeID is invalid: {WhyNoUuid(identity.NodeId)}";

    /// <summary>The ID that is configured or kept; null if the node has none yet. It changes nothing.</summary>
    /// <exception cref="AgentFailedException">The file cannot be read, or holds no UUID.</exception>
    public static string? Find(IdentityConfig identity)
    {
        if (identity.NodeId.Length > 0)
        {
            return identity.NodeId.ToLowerInvariant();
        }

        string path = Path.Combine(identity.DataDirectory, FileName);
        if (identity.DataDirectory.Length == 0 || !File.Exists(path))
        {
            return null;
        }

        try
        {
            string kept = File.ReadAllText(path).Trim();
            return Guid.TryParseExact(kept, "D", out _)
                ? kept
                : throw new AgentFailedException($"failed to setup node ID: NodeID in {path} is invalid: {WhyNoUuid(kept)}");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new AgentFailedException($"failed to setup node ID: open {path}: {OsError.TextOf(failure)}", failure);
        }
    }

    /// <param name="seed">Unless empty, a new ID is derived from it, so that the node keeps its ID when it loses its data.</param>
    /// <exception cref="AgentFailedException">The file cannot be read or written, or holds no UUID.</exception>
    public static string LoadOrCreate(IdentityConfig identity, string seed = "")
    {
        if (Find(identity) is { } known)
        {
            return known;
        }

        if (identity.DataDirectory.Length == 0)
        {
            return Make(identity, seed);
        }

        string path = Path.Combine(identity.DataDirectory, FileName);
        try
        {
            MakeDirectory(identity.DataDirectory);
            string made = Make(identity, seed);
            Write(path, made);
            PhysicalFileSystem.Instance.FlushDirectory(identity.DataDirectory);
            return made;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new AgentFailedException($"failed to setup node ID: open {path}: {OsError.TextOf(failure)}", failure);
        }
    }

    /// <summary>Stores the form of the <see cref="DefaultNodeName"/>. Call it before gossip makes the directory look used.</summary>
    /// <returns>Null, or why the form was not stored. The next start then finds the name in the gossip snapshot.</returns>
    public static string? KeepNameForm(string dataDirectory, Func<ConfigHost> host)
    {
        if (dataDirectory.Length == 0 || DefaultNodeName.ReadForm(dataDirectory) is not null)
        {
            return null;
        }

        string path = DefaultNodeName.FormFile(dataDirectory);
        string form = DefaultNodeName.TextOf(DefaultNodeName.InferForm(host(), dataDirectory));
        try
        {
            // A server refuses this directory, and says that it has changed nothing.
            if (ClusterRecovery.FindForeignLog(Path.Combine(dataDirectory, "raft")) is not null)
            {
                return null;
            }

            // An agent that is given its node ID has not written anything yet.
            PhysicalFileSystem.Instance.CreateDirectory(dataDirectory, DirectoryMode);
            PrivateFile.Replace(path, System.Text.Encoding.ASCII.GetBytes(form + "\n"));
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or StorageException)
        {
            return $"open {path}: {OsError.TextOf(failure.InnerException ?? failure)}";
        }
    }

    private static void Write(string path, string id)
    {
        try
        {
            using FileStream file = FileModes.CreatePrivate(path);
            try
            {
                file.Write(System.Text.Encoding.ASCII.GetBytes(id));
                file.Flush(flushToDisk: true);
            }
            catch (IOException)
            {
                // As on a full disk: the next start would take what is left of it for a damaged id.
                File.Delete(path);
                throw;
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new AgentFailedException($"failed to setup node ID: failed to write NodeID to disk: open {path}: {OsError.TextOf(failure)}", failure);
        }
    }

    private static void MakeDirectory(string directory)
    {
        try
        {
            PhysicalFileSystem.Instance.CreateDirectory(directory, DirectoryMode);
        }
        catch (StorageException failure) when (failure.InnerException is { } cause)
        {
            throw new AgentFailedException($"failed to setup node ID: mkdir {directory}: {OsError.TextOf(cause)}", failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new AgentFailedException($"failed to setup node ID: mkdir {directory}: {OsError.TextOf(failure)}", failure);
        }
    }

    private static string WhyNoUuid(string text) =>
        text.Length == UuidLength ? "uuid is improperly formatted" : "uuid string is wrong length";

    private static string Make(IdentityConfig identity, string seed) => seed.Length > 0
        ? HostIdentity.Spread($"{identity.Datacenter}/{identity.NodeName}/{seed}")
        : (identity.DisableHostNodeId ? null : HostIdentity.Read()) ?? Guid.NewGuid().ToString("D", CultureInfo.InvariantCulture);
}
