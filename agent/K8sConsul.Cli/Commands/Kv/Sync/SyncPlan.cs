using K8sConsul.Cli.Commands.Kv.History;
using K8sConsul.Contracts.Model;
using K8sConsul.State.Records;

namespace K8sConsul.Cli.Commands.Kv.Sync;

/// <summary>The writes that make the settings of a prefix equal to a source. Pure.</summary>
internal sealed class SyncPlan
{
    private readonly List<KeyChange> _changes = [];
    private readonly List<string> _locks = [];

    /// <param name="source">Without the excluded keys.</param>
    /// <param name="present">The entries of the prefix, without the excluded ones.</param>
    /// <param name="expiring">The keys of the prefix that have a TTL.</param>
    public SyncPlan(string prefix, IEnumerable<SourceKey> source, IEnumerable<KvPair> present, IReadOnlySet<string> expiring, bool prunes)
    {
        var others = present.ToDictionary(static entry => entry.Key, StringComparer.Ordinal);
        HashSet<string> folders = new(StringComparer.Ordinal) { prefix };

        // An export of a folder has the folder's own key, which cannot be written at the top.
        // It also has the locks that existed at its time, which are no settings.
        foreach (SourceKey wanted in source.Where(key => prefix.Length + key.Name.Length > 0 && !LockFlags.Contains(key.Flags ?? 0)))
        {
            string key = prefix + wanted.Name;
            folders.UnionWith(FoldersOf(key));
            SharesKeys |= others.Remove(key, out KvPair? entry);
            var change = new KeyChange(key, entry, wanted.Value) { Flags = wanted.Flags ?? entry?.Flags ?? 0 };

            // An export has no deadlines, so it does not say that a key with its value should be permanent.
            Compare(change, mustBecomePermanent: wanted.Flags is null && expiring.Contains(key));
        }

        // A key that a session wrote last may be a free lock. The web UI stores a folder as an empty key, which no file can stand for.
        KvPair[] surplus =
        [
            .. others.Values
                .Where(entry => entry.IsSetting() && !(entry.Value is null or [] && folders.Contains(entry.Key)))
                .OrderBy(static entry => entry.Key, StringComparer.Ordinal),
        ];
        Surplus = Array.ConvertAll(surplus, static entry => entry.Key);
        FreeLocks = [.. others.Values.Where(static entry => !entry.IsLock() && entry.LockIndex > 0).Select(static entry => entry.Key)];
        Writes = new KeyWrites(prunes ? _changes.Concat(surplus.Select(static entry => new KeyChange(entry.Key, entry, null))) : _changes);
    }

    public KeyWrites Writes { get; }

    /// <summary>The settings that the source lacks. They are deleted only if the plan prunes.</summary>
    public IReadOnlyList<string> Surplus { get; }

    /// <summary>The keys that differ from the source, and are left as they are because they are locks or the keys of sessions.</summary>
    public IReadOnlyList<string> Locks => _locks;

    /// <summary>The keys that the source lacks, and that are not deleted because a session wrote them last.</summary>
    public IReadOnlyList<string> FreeLocks { get; }

    /// <summary>Whether the prefix has any key of the source.</summary>
    public bool SharesKeys { get; }

    private static IEnumerable<string> FoldersOf(string key)
    {
        for (int slash = key.IndexOf('/'); slash >= 0; slash = key.IndexOf('/', slash + 1))
        {
            yield return key[..(slash + 1)];
        }
    }

    private void Compare(KeyChange change, bool mustBecomePermanent)
    {
        KvPair? entry = change.Current;
        bool isEqual = entry is not null && entry.Flags == change.Flags && entry.Value.AsSpan().SequenceEqual(change.Value);
        if (isEqual && !mustBecomePermanent)
        {
            return;
        }

        if (entry is not null && entry.IsLock())
        {
            _locks.Add(change.Key);
        }
        else
        {
            _changes.Add(change);
        }
    }
}
