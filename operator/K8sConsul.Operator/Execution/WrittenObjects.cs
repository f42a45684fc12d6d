using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Execution;

/// <summary>Remembers what was written to Kubernetes, and finds drift by the resource version. Losing an entry repeats a write.</summary>
/// <remarks>Objects that no informer watches are read in turn, so up to 60 of them cost the API server as much as a few.</remarks>
/// <param name="minAge">No object is checked more often, so the operator does not fight another controller at full speed.</param>
internal sealed class WrittenObjects(TimeSpan minAge, TimeProvider time)
{
    private const int EntriesMax = 50_000;

    /// <summary>Turns that were not used are kept for a minute.</summary>
    private const int TurnsMax = 6;

    private static readonly TimeSpan _turnInterval = TimeSpan.FromSeconds(10);

    /// <summary>An object that has had no turn for this long is checked anyway.</summary>
    private static readonly TimeSpan _uncheckedMax = TimeSpan.FromMinutes(10);

    /// <summary>An entry that has not been checked for this long belongs to a cluster or a namespace that is gone.</summary>
    private static readonly TimeSpan _abandonedAfter = TimeSpan.FromDays(1);

    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private long _lastTurn = time.GetTimestamp();

    /// <summary>Applies or deletes an object, unless it is as the last call has left it.</summary>
    /// <param name="isUrgent">Checks the object without waiting for its turn.</param>
    public async Task SetAsync(
        KubeApi api, string key, DesiredObject subject, bool isWanted, bool isUrgent, CancellationToken cancellationToken)
    {
        string content = isWanted ? subject.Hash() : "";
        if (await IsIntactAsync(key, content, isUrgent || subject.IsWatched(api), () => subject.ReadVersionAsync(api, cancellationToken)))
        {
            return;
        }

        // A failed request may still have had an effect.
        Remove(key);
        if (isWanted)
        {
            Set(key, content, await subject.ApplyAsync(api, cancellationToken));
        }
        else
        {
            await subject.DeleteAsync(api, cancellationToken);
            Set(key, content, version: null);
        }
    }

    /// <summary>Whether this content was written last, and no change since then is known.</summary>
    /// <param name="readVersion">Returns the object's resource version, or null if it does not exist.</param>
    public async Task<bool> IsIntactAsync(string key, string content, bool isUrgent, Func<Task<string?>> readVersion)
    {
        Entry? entry;
        lock (_lock)
        {
            GiveTurns();
            if (!_entries.TryGetValue(key, out entry) || entry.Content != content)
            {
                return false;
            }

            if (!entry.HasTurn && time.GetElapsedTime(entry.CheckedAt) < (isUrgent ? minAge : _uncheckedMax))
            {
                return true;
            }
        }

        if (await readVersion() != entry.Version)
        {
            return false;
        }

        Set(key, content, entry.Version);
        return true;
    }

    public bool Has(string key, string content)
    {
        lock (_lock)
        {
            return _entries.GetValueOrDefault(key)?.Content == content;
        }
    }

    /// <param name="version">Null: the object does not exist.</param>
    public void Set(string key, string content, string? version)
    {
        lock (_lock)
        {
            if (_entries.Count >= EntriesMax)
            {
                _entries.Clear();
            }

            _entries[key] = new Entry(content, version, time.GetTimestamp());
        }
    }

    public void Remove(string key)
    {
        lock (_lock)
        {
            _entries.Remove(key);
        }
    }

    /// <summary>An entry that nobody asks for any more takes one turn, and then no other.</summary>
    private void GiveTurns()
    {
        long turns = (long)(time.GetElapsedTime(_lastTurn) / _turnInterval);
        if (turns == 0)
        {
            return;
        }

        _lastTurn += turns * (long)_turnInterval.TotalSeconds * time.TimestampFrequency;
        foreach ((string key, Entry entry) in _entries)
        {
            if (entry.HasTurn && time.GetElapsedTime(entry.CheckedAt) >= _abandonedAfter)
            {
                _entries.Remove(key);
            }
        }

        IEnumerable<Entry> waiting = _entries.Values.Where(entry => !entry.HasTurn && IsOldEnough(entry)).OrderBy(entry => entry.CheckedAt);
        foreach (Entry entry in waiting.Take((int)Math.Min(turns, TurnsMax)))
        {
            entry.HasTurn = true;
        }
    }

    private bool IsOldEnough(Entry entry) => time.GetElapsedTime(entry.CheckedAt) >= minAge;

    private sealed record Entry(string Content, string? Version, long CheckedAt)
    {
        public bool HasTurn { get; set; }
    }
}
