using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace K8sConsul.Raft;

/// <summary>
/// Names the history of a log. Raft takes two entries with the same index and term for the same entry, which is true only within one
/// history. The text is <c>ORIGIN</c>, or <c>ORIGIN.RECOVERIES.SURVIVORS</c> after a recovery.
/// </summary>
/// <param name="Origin">Drawn at random by the first leader that can store an ID. A recovery keeps it.</param>
/// <param name="Recoveries">How often the configuration was replaced by hand.</param>
/// <param name="Survivors">A hash of the servers that the last recovery kept, so that two halves that both recover get two IDs.</param>
public sealed record ClusterId(ulong Origin, uint Recoveries = 0, uint Survivors = 0)
{
    private const int TextLengthMax = 64;

    /// <returns>Null unless the text is exactly what <see cref="ToString"/> writes.</returns>
    public static ClusterId? Parse(string? text)
    {
        if (text is null || text.Length > TextLengthMax)
        {
            return null;
        }

        string[] parts = text.Split('.');
        if (!ulong.TryParse(parts[0], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong origin))
        {
            return null;
        }

        var id = new ClusterId(origin);
        if (parts.Length == 3
            && uint.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out uint recoveries)
            && uint.TryParse(parts[2], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint survivors))
        {
            id = new ClusterId(origin, recoveries, survivors);
        }

        return string.Equals(id.ToString(), text, StringComparison.Ordinal) ? id : null;
    }

    /// <summary>The ID that an entry of <see cref="RaftNode.ProposeClusterId"/> assigns; null for all other entries.</summary>
    public static ClusterId? AssignedBy(RaftEntry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        return entry is { Type: EntryType.Noop, Data.Length: > 0 and <= TextLengthMax }
            ? Parse(Encoding.ASCII.GetString(entry.Data.Span))
            : null;
    }

    /// <summary>Whether a recovery has continued the data of <paramref name="other"/> under this ID.</summary>
    public bool Succeeds(ClusterId other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return Origin == other.Origin && Recoveries > other.Recoveries;
    }

    public override string ToString() => Recoveries == 0
        ? Origin.ToString("x16", CultureInfo.InvariantCulture)
        : string.Create(CultureInfo.InvariantCulture, $"{Origin:x16}.{Recoveries}.{Survivors:x8}");

    /// <summary>Depends on neither the order nor the addresses of the servers, in which the survivors' files may differ.</summary>
    internal static ulong HashOf(RaftConfiguration configuration)
    {
        IEnumerable<string> servers = configuration.Servers.Select(static server => server.Id.ToString()).Order(StringComparer.Ordinal);
        return BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', servers))));
    }
}
