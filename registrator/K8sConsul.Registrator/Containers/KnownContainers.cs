using System.Collections.Immutable;
using K8sConsul.Loops;
using K8sConsul.Registrator.Reconciliation;

namespace K8sConsul.Registrator.Containers;

/// <summary>What lists, events and inspections have shown of an engine's containers. Thread-safe.</summary>
internal sealed class KnownContainers(ContainerOptions options, ItemGuard guard)
{
    private readonly Lock _lock = new();

    /// <summary>A container is removed only by an inspection that does not find it, so a late list cannot undo an event.</summary>
    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);

    /// <summary>Containers that wait for the inspection after a list, and have had no event since.</summary>
    private readonly HashSet<string> _routine = new(StringComparer.Ordinal);

    private ContainerHost? _host;
    private DesiredState? _desired;
    private bool _isChanged;

    /// <summary>Null until the inspection of each container of the first list has succeeded or failed.</summary>
    public DesiredState? Read()
    {
        lock (_lock)
        {
            if (_isChanged && _host is not null && (_desired is not null || _entries.Values.All(static entry => entry.WasAsked)))
            {
                ImmutableSortedDictionary<string, Container?> containers =
                    _entries.ToImmutableSortedDictionary(pair => pair.Key, pair => pair.Value.Current, StringComparer.Ordinal);
                _desired = ContainerSet.Desired(containers, _host, options, guard);
                _isChanged = false;
            }

            return _desired;
        }
    }

    /// <returns>The containers to inspect: those of the list, and those that were known before.</returns>
    public IReadOnlyList<string> Listed(ContainerHost host, IEnumerable<string> ids)
    {
        lock (_lock)
        {
            _host = host;
            _isChanged = true;
            foreach (string id in ids)
            {
                EntryOf(id);
            }

            _routine.UnionWith(_entries.Keys);
            return [.. _entries.Keys];
        }
    }

    public void Told(ContainerEvent change)
    {
        lock (_lock)
        {
            _routine.Remove(change.Id);
            Entry entry = EntryOf(change.Id);
            if (change.Signal is { } signal)
            {
                entry.Signals = entry.Signals.SetItem(signal, change.At);
                _isChanged = true;
            }
        }
    }

    /// <param name="container">Null if it has been removed.</param>
    /// <returns>Whether to announce the change now. The inspections after a list are announced together, with the last one.</returns>
    public bool Inspected(string id, Container? container)
    {
        lock (_lock)
        {
            EntryOf(id).Container = container;
            bool isDue = Asked(id);
            if (container is null)
            {
                _entries.Remove(id);
            }

            return isDue;
        }
    }

    /// <summary>An inspection has failed. What was known of the container holds.</summary>
    /// <returns>As for <see cref="Inspected"/>.</returns>
    public bool Failed(string id)
    {
        lock (_lock)
        {
            return Asked(id);
        }
    }

    private bool Asked(string id)
    {
        EntryOf(id).WasAsked = true;
        _isChanged = true;
        return !_routine.Remove(id) || _routine.Count == 0;
    }

    private Entry EntryOf(string id)
    {
        if (!_entries.TryGetValue(id, out Entry? entry))
        {
            entry = new Entry();
            _entries.Add(id, entry);
        }

        return entry;
    }

    private sealed class Entry
    {
        public bool WasAsked { get; set; }

        /// <summary>Null before the first inspection that succeeds.</summary>
        public Container? Container { get; set; }

        /// <summary>At most <see cref="LinuxSignal.Max"/>.</summary>
        public ImmutableDictionary<int, DateTimeOffset> Signals { get; set; } = ImmutableDictionary<int, DateTimeOffset>.Empty;

        public Container? Current => Container is null ? null : Container with { Signals = Signals };
    }
}
