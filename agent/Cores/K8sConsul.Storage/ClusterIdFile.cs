using System.Globalization;
using K8sConsul.Raft;

namespace K8sConsul.Storage;

/// <summary>The file <c>cluster-id</c>. It has the ID, and after a recovery the index and term at which the log was recovered.</summary>
public sealed class ClusterIdFile(IFileSystem files, string directory)
{
    private readonly LineFile _file = new(files, directory, "cluster-id", "a cluster ID");

    public string Path => _file.Path;

    /// <returns>Null if there is no file.</returns>
    /// <exception cref="StorageException">The file cannot be read, or is damaged.</exception>
    public ClusterIdentity? Read() => _file.Read(
        static line => Parse(line) is { } identity && string.Equals(Format(identity), line, StringComparison.Ordinal) ? identity : null);

    /// <summary>Replaces the file in one step, durably.</summary>
    /// <exception cref="StorageException">The disk failed or is full.</exception>
    public void Write(ClusterIdentity identity)
    {
        ArgumentNullException.ThrowIfNull(identity);
        _file.Write(Format(identity));
    }

    /// <exception cref="StorageException">The disk failed.</exception>
    public void Delete() => _file.Delete();

    private static string Format(ClusterIdentity identity) => identity.RecoveredAt is { } at
        ? string.Create(CultureInfo.InvariantCulture, $"{identity.Id} {at.Index.Value} {at.Term.Value}")
        : identity.Id.ToString();

    private static ClusterIdentity? Parse(string line)
    {
        string[] fields = line.Split(' ');
        if (ClusterId.Parse(fields[0]) is not { } id)
        {
            return null;
        }

        return fields.Length == 3
            && ulong.TryParse(fields[1], NumberStyles.None, CultureInfo.InvariantCulture, out ulong index)
            && ulong.TryParse(fields[2], NumberStyles.None, CultureInfo.InvariantCulture, out ulong term)
            ? new ClusterIdentity(id, new EntryId(new Term(term), new LogIndex(index)))
            : new ClusterIdentity(id);
    }
}
