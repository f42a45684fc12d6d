using System.Globalization;
using K8sConsul.Mesh;
using K8sConsul.Posix;
using K8sConsul.Raft;
using K8sConsul.State.Commands;
using K8sConsul.Storage;

namespace K8sConsul.Server.Consensus;

/// <summary>The log of a stopped server, for the commands that show and replace one entry. It holds the data directory's lock.</summary>
public sealed class OfflineLog : IAsyncDisposable
{
    private const int ReadBytesMax = 4 * 1024 * 1024;

    private readonly string _directory;
    private readonly RaftStorage _storage;

    private OfflineLog(string directory, RaftStorage storage)
    {
        _directory = directory;
        _storage = storage;

        // A damaged or half received snapshot also proves that a server has applied its entries.
        SnapshotEnd = storage.Snapshots.List()
            .Select(static snapshot => snapshot.Last.Index)
            .Append(storage.Snapshots.Partial()?.Meta.Last.Index ?? default)
            .Append(storage.Log.Start.Index)
            .Max();
    }

    public EntryId Last => _storage.Log.Last;

    /// <summary>The last entry that any snapshot of this server contains; zero without one.</summary>
    public LogIndex SnapshotEnd { get; }

    /// <summary>Opens the log, and changes nothing.</summary>
    /// <param name="directory">Where log and snapshots are.</param>
    /// <exception cref="RecoveryException">The directory holds no log of ours.</exception>
    /// <exception cref="StorageLockedException">The server runs.</exception>
    /// <exception cref="StorageException">The data is damaged, or cannot be read.</exception>
    public static async Task<OfflineLog> OpenAsync(string directory)
    {
        RaftStorage storage = await ClusterRecovery.OpenStoppedAsync(directory).ConfigureAwait(false);
        try
        {
            return new OfflineLog(directory, storage);
        }
        catch
        {
            await storage.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <returns>Null if the log ends before the index, or has dropped the entry after a snapshot.</returns>
    public RaftEntry? Find(LogIndex index)
    {
        if (index <= _storage.Log.Start.Index || index > Last.Index)
        {
            return null;
        }

        List<RaftEntry> found = [];
        _storage.Log.Read(index, index, long.MaxValue, found);
        return found[0];
    }

    /// <summary>The facts of an entry, and the names in it. They contain no secret.</summary>
    public static List<(string Field, string Value)> Describe(RaftEntry entry)
    {
        List<(string Field, string Value)> rows =
        [
            ("Index", entry.Index.ToString()),
            ("Term", entry.Term.Value.ToString(CultureInfo.InvariantCulture)),
            ("Kind", StoppedEntry.KindOf(entry)),
            ("Bytes", entry.Data.Length.ToString(CultureInfo.InvariantCulture)),
        ];
        if (entry is { Type: EntryType.Command, Data.IsEmpty: false })
        {
            StateCommand? command = TryDecode(entry);
            rows.Add(("Readable", command is null ? "no" : "yes"));
            rows.AddRange(EntryNames.Of(entry, command));
        }

        return rows;
    }

    /// <summary>The Raft addresses of the newest configuration, including this server's own.</summary>
    public IReadOnlyList<string> ServerAddresses()
    {
        RaftConfiguration? configuration = _storage.InitialState().Snapshot?.Configuration;
        if (_storage.Log.ConfigurationIndexes is [.., LogIndex newest]
            && RaftConfiguration.TryDecode(Find(newest)!.Data, out RaftConfiguration? logged, out _))
        {
            configuration = logged;
        }

        return [.. (configuration ?? RaftConfiguration.Empty).Servers.Select(static server => server.Address)];
    }

    /// <returns>Why the entry must not be replaced, or null.</returns>
    public string? FindObstacle(RaftEntry entry)
    {
        if (entry.Index <= SnapshotEnd)
        {
            return DescribeSnapshotted(entry.Index);
        }

        if (entry.Type == EntryType.Configuration)
        {
            return "The entry changes the members of the cluster, and Raft has used it since it was written. It cannot be replaced.";
        }

        if (entry is { Type: EntryType.Noop, Data.IsEmpty: false })
        {
            return "The entry assigns the cluster's ID, by which its members know each other. It cannot be replaced.";
        }

        ReadOnlySpan<byte> command = StoppedEntry.CommandOf(entry, out long version);
        if (version > (long)FormatVersions.Current)
        {
            return string.Create(
                CultureInfo.InvariantCulture,
                $"The entry has format version {version}, so a later release wrote it, and can apply it. Run that release on this server.");
        }

        if (command is [(byte)CommandType.Restore, ..] && FindRestoreOfPiece(entry) is { } begin)
        {
            return "The entry is a piece of a restore, and the other pieces alone could restore wrong data. To cancel the whole restore, "
                + $"replace its first entry on every server: -index={begin.Index} -term={begin.Term}";
        }

        return null;
    }

    /// <summary>The refusal for an index up to <see cref="SnapshotEnd"/>.</summary>
    public string DescribeSnapshotted(LogIndex index) =>
        $"The entry {index} is inside a snapshot, which ends at index {SnapshotEnd}, so a server has applied it. "
        + "Do not replace it on any server. Replace the servers that stop at it.";

    /// <summary>The file that keeps the data of a replaced entry.</summary>
    public string CopyOf(EntryId id) => Path.Combine(_directory, $"replaced-entry-{id.Index}-{id.Term}.bin");

    /// <summary>New files are private to the user who creates them, so those of root would lock out the server's own user.</summary>
    /// <returns>The ID of the user who must run the replacement, or null if this process may.</returns>
    public int? FindOtherOwner()
    {
        if (Environment.IsPrivilegedProcess && FileStatus.OwnerOf(Path.Combine(_directory, "lock")) is { User: not 0 } owner)
        {
            return owner.User;
        }

        return null;
    }

    /// <summary>Empties an entry that has data and no obstacle. Afterwards this object can only be disposed.</summary>
    /// <exception cref="StorageFullException">Nothing was changed.</exception>
    /// <exception cref="StorageException">The disk failed. The log is the old or the new one.</exception>
    public async Task ReplaceAsync(EntryId id)
    {
        // This closes the segments, and keeps the lock.
        await _storage.Log.DisposeAsync().ConfigureAwait(false);
        WalRewriter.EmptyEntry(PhysicalFileSystem.Instance, Path.Combine(_directory, "wal"), id, CopyOf(id));
    }

    public ValueTask DisposeAsync() => _storage.DisposeAsync();

    /// <summary>Any failure of the decoder may be what has stopped the server. Its message is dropped, because it may quote data.</summary>
    private static StateCommand? TryDecode(RaftEntry entry)
    {
        try
        {
            return CommittedEntry.Command(entry);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>
    /// Without its first entry, all later steps of a restore are ignored. No snapshot is taken during a restore, so that entry is still in
    /// the log. A step that cannot be decoded counts as a piece.
    /// </summary>
    /// <returns>The first entry of the restore under way; null if there is none, or if the entry is another step.</returns>
    private EntryId? FindRestoreOfPiece(RaftEntry piece)
    {
        if (TryDecode(piece) is RestoreCommand { Step: not RestoreStep.Piece })
        {
            return null;
        }

        EntryId? begin = null;
        List<RaftEntry> entries = [];
        for (LogIndex next = SnapshotEnd.Next; next < piece.Index; next = entries[^1].Index.Next)
        {
            entries.Clear();
            _storage.Log.Read(next, piece.Index.Previous, ReadBytesMax, entries);
            foreach (RaftEntry entry in entries)
            {
                if (StoppedEntry.CommandOf(entry, out _) is [(byte)CommandType.Restore, ..]
                    && TryDecode(entry) is RestoreCommand { Step: not RestoreStep.Piece } step)
                {
                    begin = step is { Step: RestoreStep.Begin, Restore.Length: > 0 } ? entry.Id : null;
                }
            }
        }

        return begin;
    }
}
