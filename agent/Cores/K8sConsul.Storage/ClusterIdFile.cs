using System.Globalization;
using System.Text;
using K8sConsul.Raft;

namespace K8sConsul.Storage;

/// <summary>
/// The file <c>cluster-id</c>. It has one line: the ID, after a recovery also the index and term at which the log was recovered, and the
/// CRC32C of those. It is a file of its own because releases before 2.2 must still open the log and the snapshots.
/// </summary>
public sealed class ClusterIdFile(IFileSystem files, string directory)
{
    private const string Name = "cluster-id";
    private const int BytesMax = 256;

    public string Path { get; } = System.IO.Path.Combine(directory, Name);

    private bool Exists => files.List(directory).Contains(Name, StringComparer.Ordinal);

    /// <returns>Null if there is no file.</returns>
    /// <exception cref="StorageException">The file cannot be read, or is damaged.</exception>
    public ClusterIdentity? Read()
    {
        if (!Exists)
        {
            return null;
        }

        using IStorageFile file = files.Open(Path, isWritable: false);
        Span<byte> content = stackalloc byte[BytesMax];
        string line = Encoding.ASCII.GetString(content[..file.Read(0, content)]);
        ClusterIdentity? identity = Parse(line);
        return identity is not null && string.Equals(Format(identity), line, StringComparison.Ordinal)
            ? identity
            : throw new StorageDamagedException(Path, 0, "it does not hold a cluster ID with its checksum");
    }

    /// <summary>Replaces the file in one step, durably.</summary>
    /// <exception cref="StorageException">The disk failed or is full.</exception>
    public void Write(ClusterIdentity identity)
    {
        ArgumentNullException.ThrowIfNull(identity);
        string temporary = Path + ".tmp";
        using (IStorageFile file = files.Create(temporary))
        {
            file.Write(0, Encoding.ASCII.GetBytes(Format(identity)));
            file.Flush();
        }

        files.Rename(temporary, Path);
        files.FlushDirectory(directory);
    }

    /// <exception cref="StorageException">The disk failed.</exception>
    public void Delete()
    {
        if (Exists)
        {
            files.Delete(Path);
            files.FlushDirectory(directory);
        }
    }

    private static string Format(ClusterIdentity identity)
    {
        string fields = identity.RecoveredAt is { } at
            ? string.Create(CultureInfo.InvariantCulture, $"{identity.Id} {at.Index.Value} {at.Term.Value}")
            : identity.Id.ToString();
        return string.Create(CultureInfo.InvariantCulture, $"{fields} {Crc32C.Append(0, Encoding.ASCII.GetBytes(fields)):x8}\n");
    }

    private static ClusterIdentity? Parse(string line)
    {
        string[] fields = line.Split(' ');
        if (ClusterId.Parse(fields[0]) is not { } id)
        {
            return null;
        }

        return fields.Length == 4
            && ulong.TryParse(fields[1], NumberStyles.None, CultureInfo.InvariantCulture, out ulong index)
            && ulong.TryParse(fields[2], NumberStyles.None, CultureInfo.InvariantCulture, out ulong term)
            ? new ClusterIdentity(id, new EntryId(new Term(term), new LogIndex(index)))
            : new ClusterIdentity(id);
    }
}
