using System.Text;
using K8sConsul.Go;
using K8sConsul.Posix;
using K8sConsul.Raft;
using K8sConsul.State;
using K8sConsul.State.Snapshots;
using K8sConsul.Storage;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Consensus;

/// <summary>The operator's <c>peers.json</c> cannot be followed, or the data directory is another program's.</summary>
public sealed class RecoveryException(string text, Exception? inner = null) : UserErrorException(text, inner);

/// <summary>
/// Recovery by hand after a lost quorum: at start, <c>raft/peers.json</c> replaces the servers of the configuration. Everything that
/// the log holds counts as committed, becomes a snapshot with the new configuration, and the log begins anew behind it. The cluster gets
/// a new ID, so the servers that were given up are refused.
/// </summary>
public static partial class ClusterRecovery
{
    private const int ReadBytesMax = 4 * 1024 * 1024;

    /// <summary>
    /// Added to the term when several servers survive. A survivor that was behind would otherwise use a term again that is in another
    /// survivor's log, and two different entries could then have the same index and term.
    /// </summary>
    private const ulong TermGap = 100_000;

    private const UnixFileMode ReadableByAll = (UnixFileMode)0b110_100_100;

    private const string PeersInfo = """
        A file named peers.json in this directory recovers a cluster that has lost half
        of its servers or more for good. Normally that file does not exist. If the lost
        servers can be started again with their data, do that instead.

        To write the file, stop all servers, and run this on each one that survives:

            consul operator raft recover -data-dir=DATA_DIR SURVIVOR...

        The server reads peers.json when it starts, replaces its list of Raft peers with
        the servers in the file, and deletes the file. All survivors need the same file.
        Writes that only the lost servers had are gone. The cluster gets a new ID, and
        refuses a lost server that starts with its old data.

        You can also write the file by hand. It is a JSON array with one object for each
        survivor:

        [
          {
            "id": "adf4238a-882b-9ddc-4a9d-5b6758e4159e",
            "address": "10.1.0.1:8300",
            "non_voter": false
          },
          {
            "id": "8b6dda82-3103-11e7-93ae-92361f002671",
            "address": "10.1.0.2:8300",
            "non_voter": false
          }
        ]

        "id" is the server's node ID, from the file node-id in its data directory.
        "address" is the IP address and port of its server RPC. "non_voter" is optional;
        if it is true, the server receives the log but does not vote.

        For servers that were already Raft peers, an array of addresses is enough:

        [
          "10.1.0.1:8300",
          "10.1.0.2:8300"
        ]

        Do not delete this file, peers.info. A server that does not find it assumes that
        this is its first start, and deletes peers.json without applying it.

        """;

    /// <summary>Opens the storage below <paramref name="directory"/>, after it has followed <c>peers.json</c> if that is there.</summary>
    /// <param name="directory">Where log and snapshots are, and the file.</param>
    /// <param name="self">This server at the address that it tells others.</param>
    /// <param name="logger">The server's.</param>
    /// <exception cref="RecoveryException">
    /// The file cannot be followed; the cluster is as it was, unless only the file could not be deleted. Or the directory holds the log of HashiCorp's Consul.
    /// </exception>
    /// <exception cref="StorageException">The disk failed.</exception>
    public static async Task<RaftStorage> OpenAsync(string directory, RaftServer self, ILogger logger)
    {
        RefuseForeignLog(directory);
        PrepareFolder(directory);
        RaftStorage storage = await RaftStorage.OpenFilesAsync(directory).ConfigureAwait(false);
        try
        {
            if (!await FollowAsync(storage, directory, self, logger).ConfigureAwait(false))
            {
                return storage;
            }
        }
        catch (Exception failure) when (failure is UnauthorizedAccessException or (IOException and not StorageException))
        {
            await storage.DisposeAsync().ConfigureAwait(false);
            throw new RecoveryException($"recovery failed: {failure.Message}", failure);
        }
        catch
        {
            await storage.DisposeAsync().ConfigureAwait(false);
            throw;
        }

        // What the storage chose when it was opened is no longer the newest.
        await storage.DisposeAsync().ConfigureAwait(false);
        return await RaftStorage.OpenFilesAsync(directory).ConfigureAwait(false);
    }

    /// <param name="directory">Where log and snapshots are.</param>
    /// <returns>The file of HashiCorp's log; null if there is none, or if our log is beside it.</returns>
    public static string? FindForeignLog(string directory)
    {
        // HashiCorp's later log store also uses the folder "wal". Its segments have a hyphen in their names, and ours have none.
        string wal = Path.Combine(directory, "wal");
        string? foreign = Array.Find([Path.Combine(directory, "raft.db"), Path.Combine(wal, "wal-meta.db")], File.Exists);
        bool HasOurLog() => Directory.Exists(wal)
            && Directory.EnumerateFiles(wal, "*.wal").Any(static file => !Path.GetFileName(file).Contains('-', StringComparison.Ordinal));
        return foreign is not null && !HasOurLog() ? foreign : null;
    }

    /// <summary>Reads the data of a stopped server, and changes nothing.</summary>
    /// <param name="directory">Where log and snapshots are.</param>
    /// <exception cref="RecoveryException">The directory holds no log of ours, or one that this release cannot read.</exception>
    /// <exception cref="StorageLockedException">The server runs.</exception>
    /// <exception cref="StorageException">The data is damaged, or cannot be read.</exception>
    public static async Task<StoredCluster> InspectAsync(string directory)
    {
        await using RaftStorage storage = await OpenStoppedAsync(directory).ConfigureAwait(false);
        try
        {
            (StateStore store, EntryId last, RaftConfiguration known) = Load(storage);
            return known.IsEmpty
                ? throw new RecoveryException("this server has never been part of a cluster, so it has no data to recover")
                : new StoredCluster(
                    [.. known.Servers.Select(server => (server, store.Current.NodeById(server.Id.Value!)?.Node ?? string.Empty))],
                    last,
                    storage.Log.HardState.Commit);
        }
        catch (StateInvariantException unreadable)
        {
            throw new RecoveryException($"{unreadable.Message}. Use the release that the server ran", unreadable);
        }
    }

    /// <summary>Opens and locks the storage of a stopped server. Whatever is written to it is discarded.</summary>
    internal static Task<RaftStorage> OpenStoppedAsync(string directory)
    {
        RefuseForeignLog(directory);
        var files = new ReadOnlyFileSystem(PhysicalFileSystem.Instance);
        if (!Directory.Exists(directory) || !files.List(directory).Contains("lock", StringComparer.Ordinal))
        {
            throw new RecoveryException($"{directory} holds no Raft log, or this user may not read it");
        }

        return RaftStorage.OpenAsync(files, directory);
    }

    /// <summary>Writes <c>peers.json</c> atomically, and readable for the server's user whoever writes it.</summary>
    /// <exception cref="StorageLockedException">The server runs.</exception>
    /// <exception cref="IOException">It cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not write it.</exception>
    public static void WritePeers(string directory, string content)
    {
        using IDisposable stopped = PhysicalFileSystem.Instance.Lock(Path.Combine(directory, "lock"));
        if (!File.Exists(Path.Combine(directory, "peers.info")))
        {
            Replace("peers.info", PeersInfo);
        }

        Replace("peers.json", content);
        PhysicalFileSystem.Instance.FlushDirectory(directory);

        void Replace(string name, string text)
        {
            string temporary = Path.Combine(directory, name + ".tmp");
            File.Delete(temporary);
            using (var file = new FileStream(temporary, FileMode.CreateNew, FileAccess.Write))
            {
                if (!OperatingSystem.IsWindows())
                {
                    File.SetUnixFileMode(file.SafeFileHandle, ReadableByAll);
                }

                file.Write(Encoding.UTF8.GetBytes(text));
                file.Flush(flushToDisk: true);
            }

            NativeFiles.Replace(temporary, Path.Combine(directory, name));
        }
    }

    /// <summary>The log and the snapshots hold tokens and keys.</summary>
    private static void PrepareFolder(string directory)
    {
        try
        {
            FileModes.PreparePrivateFolder(directory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new StorageException("mkdir", directory, failure.Message, failure);
        }
    }

    /// <summary>
    /// HashiCorp's log is not ours to read. Beside it an empty one would begin an empty datacenter, and nobody would see why. Where ours is there already, somebody
    /// has decided so.
    /// </summary>
    private static void RefuseForeignLog(string directory)
    {
        if (FindForeignLog(directory) is { } foreign)
        {
            throw new RecoveryException(
                $"{foreign} is the log of HashiCorp's Consul, which this program cannot read. Nothing was changed. Start HashiCorp's "
                + "Consul on this data directory again, start this program with an empty one, and copy the data with "
                + "\"consul migrate run\", or with \"consul snapshot save\" and \"consul snapshot restore\"");
        }
    }

    /// <returns>Whether the storage was changed below its open handle.</returns>
    private static async Task<bool> FollowAsync(RaftStorage storage, string directory, RaftServer self, ILogger logger)
    {
        string info = Path.Combine(directory, "peers.info");
        string peers = Path.Combine(directory, "peers.json");
        if (!File.Exists(info))
        {
            OwnerWritable.WriteAllText(info, PeersInfo);
            File.Delete(peers);
            return false;
        }

        if (!File.Exists(peers))
        {
            return false;
        }

        LogFound(logger);
        await RecoverAsync(storage, await ReadAsync(peers).ConfigureAwait(false), self).ConfigureAwait(false);
        try
        {
            File.Delete(peers);
        }
        catch (Exception failure) when (failure is UnauthorizedAccessException or IOException)
        {
            throw new RecoveryException($"recovery failed to delete peers.json, please delete manually (see peers.info for details): {failure.Message}", failure);
        }

        LogDone(logger);
        return true;
    }

    /// <summary>One byte more than allowed, for the parser to refuse.</summary>
    private static async Task<byte[]> ReadAsync(string path)
    {
        await using FileStream file = File.OpenRead(path);
        byte[] content = new byte[Math.Min(file.Length, PeersFile.BytesMax + 1)];
        await file.ReadExactlyAsync(content).ConfigureAwait(false);
        return content;
    }

    internal static async Task RecoverAsync(RaftStorage storage, byte[] content, RaftServer self)
    {
        (StateStore store, EntryId last, RaftConfiguration known) = Load(storage);
        if (PeersFile.Parse(content, known, self, out RaftConfiguration configuration) is { } refused)
        {
            throw new RecoveryException("recovery failed to parse peers.json: " + refused);
        }

        if (last.Index.Value == 0)
        {
            throw new RecoveryException("recovery failed: refused to recover cluster with no initial state, this is probably an operator error");
        }

        var identity = ClusterIdentity.AfterRecovery(storage.LoadIdentity() ?? FindAssignedIdentity(storage.Log), configuration, last);
        using (ISnapshotWriter writer = storage.Snapshots.Create(last, configuration, last.Index))
        {
            foreach (ReadOnlyMemory<byte> piece in SnapshotWriter.Write(store.Current))
            {
                writer.Write(piece.Span);
            }

            writer.Publish();
        }

        HardState hardState = storage.Log.HardState with { Commit = last.Index };
        if (configuration.Servers.Count > 1)
        {
            hardState = new HardState(new Term(hardState.Term.Value + TermGap), ServerId.None, last.Index);
        }

        await storage.Log.AppendAsync(new LogWrite(last, hardState, default)).ConfigureAwait(false);
        storage.SaveIdentity(identity);

        // The operator has declared this server's data to be the cluster's.
        storage.QuarantineFile?.Delete();
    }

    /// <summary>A survivor may have the ID only in its log: it had not applied or stored it yet, or it ran a release before 2.2.</summary>
    private static ClusterIdentity? FindAssignedIdentity(IRaftLogReader log)
    {
        var entries = new List<RaftEntry>();
        for (LogIndex read = log.Start.Index; read < log.Last.Index; read = entries[^1].Index)
        {
            entries.Clear();
            log.Read(new LogIndex(read.Value + 1), log.Last.Index, ReadBytesMax, entries);
            if (entries.Select(ClusterId.AssignedBy).FirstOrDefault(static id => id is not null) is { } assigned)
            {
                return new ClusterIdentity(assigned);
            }
        }

        return null;
    }

    /// <summary>The state after the whole log, whether or not its last entries were committed.</summary>
    private static (StateStore Store, EntryId Last, RaftConfiguration Configuration) Load(RaftStorage storage)
    {
        RaftInitialState initial = storage.InitialState();
        var store = new StateStore();
        EntryId last = default;
        RaftConfiguration known = RaftConfiguration.Empty;
        if (initial.Snapshot is { } snapshot)
        {
            store.Replace(SnapshotLoading.Load(storage.Snapshots, snapshot), snapshot.Last.Index.Value);
            last = snapshot.Last;
            known = snapshot.Configuration;
        }

        (last, known) = Replay(storage.Log, store, last, known);
        return (store, last, known);
    }

    private static (EntryId Last, RaftConfiguration Configuration) Replay(IRaftLogReader log, StateStore store, EntryId last, RaftConfiguration configuration)
    {
        var entries = new List<RaftEntry>();
        while (last.Index < log.Last.Index)
        {
            entries.Clear();
            log.Read(new LogIndex(last.Index.Value + 1), log.Last.Index, ReadBytesMax, entries);
            foreach (RaftEntry entry in entries)
            {
                Replay(entry, store);
                configuration = CommittedEntry.Configuration(entry) ?? configuration;
                last = entry.Id;
            }

            store.Publish();
        }

        return (last, configuration);
    }

    /// <exception cref="RecoveryException">The entry cannot be decoded or applied.</exception>
    private static void Replay(RaftEntry entry, StateStore store)
    {
        try
        {
            if (CommittedEntry.Command(entry) is { } command)
            {
                store.Apply(entry.Index.Value, command);
            }
            else
            {
                store.Skip(entry.Index.Value);
            }
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            var stopped = new StoppedEntry(entry, entry.Index);
            throw new RecoveryException(
                $"{failure.Message}. Use the release that the server ran. The recovery stops at a log entry: {stopped}", failure);
        }
    }

    [LoggerMessage(1013, LogLevel.Information, "found peers.json file, recovering Raft configuration...")]
    private static partial void LogFound(ILogger logger);

    [LoggerMessage(1014, LogLevel.Information, "deleted peers.json file after successful recovery")]
    private static partial void LogDone(ILogger logger);
}
