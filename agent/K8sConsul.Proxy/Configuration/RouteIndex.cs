using System.Collections.Immutable;

namespace K8sConsul.Proxy.Configuration;

/// <summary>Finds <see cref="RouteGroup"/>s by their queries. Immutable, and a new version costs what it changes.</summary>
internal sealed class RouteIndex
{
    private readonly object _version = new();

    /// <summary>With the number of groups that have each.</summary>
    private ImmutableDictionary<string, int> _warnings = ImmutableDictionary.Create<string, int>(StringComparer.Ordinal);
    private ImmutableDictionary<InstanceQuery, Entry> _entries = [];

    // What differs from the index that this one was made from. That one is named by its version, so that it can be collected.
    private object? _previousVersion;
    private InstanceQuery[] _changedQueries = [];
    private string[] _addedWarnings = [];

    public static RouteIndex Empty { get; } = new();

    /// <summary>The number of queries for which <see cref="CanWait"/> is true.</summary>
    public int CanWaitCount { get; private init; }

    /// <summary>Those of the groups' clusters.</summary>
    public IEnumerable<InstanceQuery> Queries =>
        _entries.Where(static pair => pair.Value.Groups.Length > 0).Select(static pair => pair.Key);

    public IEnumerable<string> Warnings => _warnings.Keys;

    public bool Has(InstanceQuery query) => _entries.ContainsKey(query);

    public bool HasWarning(string warning) => _warnings.ContainsKey(warning);

    /// <summary>Whether a group has the query, and none needs it before its first use.</summary>
    public bool CanWait(InstanceQuery query) => _entries.GetValueOrDefault(query) is { NeededCount: 0 };

    public IReadOnlyList<RouteGroup> GroupsOf(InstanceQuery query) => _entries.GetValueOrDefault(query)?.Groups ?? [];

    /// <returns>At least the queries whose groups differ. They may repeat.</returns>
    public IEnumerable<InstanceQuery> ChangedSince(RouteIndex earlier)
    {
        if (earlier == this)
        {
            return [];
        }

        return earlier._version == _previousVersion ? _changedQueries : _entries.Keys.Concat(earlier._entries.Keys);
    }

    /// <returns>At least the warnings that are new.</returns>
    public IEnumerable<string> WarningsSince(RouteIndex earlier)
    {
        if (earlier == this)
        {
            return [];
        }

        return earlier._version == _previousVersion ? _addedWarnings : Warnings;
    }

    /// <param name="removed">Groups of this index.</param>
    public RouteIndex With(IReadOnlyCollection<RouteGroup> removed, IReadOnlyCollection<RouteGroup> added)
    {
        if (removed.Count == 0 && added.Count == 0)
        {
            return this;
        }

        HashSet<RouteGroup> leaving = [.. removed];
        ILookup<InstanceQuery, RouteGroup> joining = added
            .SelectMany(static group => group.Queries, static (group, query) => (Group: group, Query: query))
            .ToLookup(static pair => pair.Query, static pair => pair.Group);
        Dictionary<InstanceQuery, int> needs = CountChanges(removed, added, static group => group.NeededQueries);
        InstanceQuery[] changed = [.. removed.Concat(added).SelectMany(static group => group.Queries).Union(needs.Keys)];
        var entries = _entries.ToBuilder();
        int canWaitCount = CanWaitCount - changed.Count(CanWait);
        foreach (InstanceQuery query in changed)
        {
            RouteGroup[] groups = [.. GroupsOf(query).Where(group => !leaving.Contains(group)), .. joining[query]];
            int neededCount = (_entries.GetValueOrDefault(query)?.NeededCount ?? 0) + needs.GetValueOrDefault(query);
            if (groups.Length == 0 && neededCount == 0)
            {
                entries.Remove(query);
            }
            else
            {
                entries[query] = new Entry(groups, neededCount);
                canWaitCount += neededCount == 0 ? 1 : 0;
            }
        }

        return new RouteIndex
        {
            _entries = entries.ToImmutable(),
            _warnings = WarningsWith(CountChanges(removed, added, static group => group.Warnings)),
            _previousVersion = _version,
            _changedQueries = changed,
            _addedWarnings = [.. added.SelectMany(static group => group.Warnings)],
            CanWaitCount = canWaitCount,
        };
    }

    private static Dictionary<T, int> CountChanges<T>(
        IEnumerable<RouteGroup> removed, IEnumerable<RouteGroup> added, Func<RouteGroup, IEnumerable<T>> itemsOf)
        where T : notnull
    {
        Dictionary<T, int> changes = [];
        foreach (T item in removed.SelectMany(itemsOf))
        {
            changes[item] = changes.GetValueOrDefault(item) - 1;
        }

        foreach (T item in added.SelectMany(itemsOf))
        {
            changes[item] = changes.GetValueOrDefault(item) + 1;
        }

        return changes;
    }

    private ImmutableDictionary<string, int> WarningsWith(Dictionary<string, int> changes)
    {
        ImmutableDictionary<string, int> warnings = _warnings;
        foreach ((string warning, int change) in changes)
        {
            int count = warnings.GetValueOrDefault(warning) + change;
            warnings = count == 0 ? warnings.Remove(warning) : warnings.SetItem(warning, count);
        }

        return warnings;
    }

    private sealed record Entry(RouteGroup[] Groups, int NeededCount);
}
