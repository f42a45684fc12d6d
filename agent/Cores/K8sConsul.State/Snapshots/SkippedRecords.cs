using System.Globalization;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.State.Snapshots;

/// <summary>Names the records of a snapshot that this release does not store, by Consul's type numbers.</summary>
public static class SkippedRecords
{
    /// <summary>A list such as <c>peerings (2), records of type 77 (1)</c>; null if no user data was skipped.</summary>
    /// <param name="counts">See <see cref="SnapshotReader.Skipped"/>.</param>
    public static string? Describe(IReadOnlyDictionary<byte, int> counts)
    {
        string list = string.Join(", ", counts
            .Where(static pair => !HashiCorpTypes.IsBookkeeping((CommandType)pair.Key))
            .Select(static pair => string.Create(CultureInfo.InvariantCulture, $"{NameOf(pair.Key)} ({pair.Value})")));
        return list.Length > 0 ? list : null;
    }

    private static string NameOf(byte type) => type switch
    {
        12 => "intentions with a namespace, which decided nothing",
        35 => "peerings",
        _ => string.Create(CultureInfo.InvariantCulture, $"records of type {type}"),
    };
}
