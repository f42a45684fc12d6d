using K8sConsul.Mesh;
using K8sConsul.MessagePack;

namespace K8sConsul.State.Snapshots;

/// <summary>Collects a snapshot's intention records, and turns them into one service-intentions entry for each destination.</summary>
internal sealed class LegacyIntentions
{
    private readonly List<Intention> _read = [];

    public void Read(ref MsgPackReader reader) => _read.Add(MeshPack.Read<Intention>(ref reader));

    /// <returns>How many were left out because they could never decide a connection.</returns>
    public int Store(TableEdits tables)
    {
        int dropped = 0;
        foreach (IGrouping<string, Intention> group in _read.GroupBy(static i => i.DestinationName, StringComparer.Ordinal))
        {
            var entry = new ServiceIntentionsEntry
            {
                Name = group.Key,
                Sources = SourcesOf(group),
                CreateIndex = group.Min(static intention => intention.CreateIndex),
                ModifyIndex = group.Max(static intention => intention.ModifyIndex),
            };
            dropped += group.Count() - entry.Sources.Count;

            // Consul 1.9 has both forms while it migrates.
            if (entry.Sources.Count > 0 && tables.Get(Schema.ConfigEntries, Schema.ConfigEntries.KeyOf(entry)) is null)
            {
                tables.Set(Schema.ConfigEntries, entry.Normalize());
            }
        }

        return dropped;
    }

    /// <summary>
    /// Consul 1.8 accepted any namespace, although only <c>default</c> and <c>*</c> matched. Merging those two must not lift an intention
    /// above one that shadowed it.
    /// </summary>
    private static IntentionSource[] SourcesOf(IEnumerable<Intention> intentions)
    {
        Intention[] local = [.. intentions.Where(static i => i.MatchesSource(i.SourceName) && i.MatchesDestination(i.DestinationName))];
        int lowest = local.Where(static intention => intention.SourceName == "*").Max(static intention => (int?)intention.Precedence) ?? 0;
        return
        [
            .. local.Where(intention => intention.Precedence >= lowest)
                .OrderByDescending(static intention => intention.Precedence)
                .DistinctBy(static intention => intention.SourceName, StringComparer.Ordinal)
                .Select(static intention => (intention with { SourceNs = string.Empty }).ToSource()),
        ];
    }
}
