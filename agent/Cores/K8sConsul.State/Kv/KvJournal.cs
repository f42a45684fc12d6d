using K8sConsul.Go;

namespace K8sConsul.State;

/// <summary>
/// The names of the keys that the latest commands changed, as of one version of the state. It has no values, and is in no snapshot.
/// </summary>
/// <param name="floor">All changes after this index are here.</param>
/// <param name="chunks">The oldest first. The last one may get the names of later versions too.</param>
internal sealed class KvJournal(ulong floor, KvJournalChunk[] chunks)
{
    public ulong Floor => floor;

    /// <summary>The names that changed after one index and up to another, in key order and each once.</summary>
    public string[] Names(string prefix, ulong after, ulong upTo)
    {
        int first = chunks.Length;
        while (first > 0 && chunks[first - 1].LastIndex > after)
        {
            first--;
        }

        HashSet<string>? names = null;
        foreach (KvJournalChunk chunk in chunks.AsSpan(first))
        {
            ReadOnlySpan<(ulong Index, string Name)> changes = chunk.Changes;
            for (int i = changes.Length - 1; i >= 0 && changes[i].Index > after; i--)
            {
                if (changes[i].Index <= upTo && changes[i].Name.StartsWith(prefix, StringComparison.Ordinal))
                {
                    names ??= new HashSet<string>(StringComparer.Ordinal);
                    names.Add(changes[i].Name);
                }
            }
        }

        string[] sorted = names is null ? [] : [.. names];
        Array.Sort(sorted, Utf8Text.Compare);
        return sorted;
    }
}
