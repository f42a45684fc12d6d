using System.Runtime.InteropServices;

namespace K8sConsul.Server.Timelines;

/// <summary>The events of all services, within fixed bounds. It knows nothing of the catalog, so removed services keep theirs.</summary>
/// <remarks>
/// When the store is full, the service that takes most memory loses an event. So a flapping service evicts its own events. Only if
/// no service exceeds <see cref="ShareBytes"/>, the one that has been quiet for longest is forgotten. Not thread-safe.
/// </remarks>
internal sealed class TimelineStore(int bytesMax)
{
    public const int EventsPerServiceMax = 200;

    /// <summary>Room for about ten events.</summary>
    private const int ShareBytes = 8 * 1024;

    /// <summary>An instance with more events than this loses its own before the other instances of its service lose any.</summary>
    private const int ShareEvents = 20;

    /// <summary>An event, its entry and its slot in a list, and the headers of its six strings.</summary>
    private const int EventOverheadBytes = 384;

    /// <summary>A service's object and list, and its entries in the three collections.</summary>
    private const int ServiceOverheadBytes = 320;

    private readonly Dictionary<string, ServiceEvents> _services = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The service with the newest event comes last.</summary>
    private readonly LinkedList<ServiceEvents> _byActivity = new();

    /// <summary>The services above their share. A service is taken out while its size changes.</summary>
    private readonly SortedSet<ServiceEvents> _large = new(Comparer<ServiceEvents>.Create(CompareSizes));

    /// <summary>Only for <see cref="FindExcess"/>, which would otherwise allocate for each event.</summary>
    private readonly Dictionary<(string Node, string Id), (int First, int Count)> _instances = [];

    /// <summary>An estimate of the memory, as if no string were shared with the catalog.</summary>
    public long Bytes { get; private set; }

    /// <summary>The time of the newest event of all services that were forgotten whole.</summary>
    public DateTimeOffset ForgottenUntil { get; private set; }

    /// <summary>The events of each service, the oldest first. The lists change with the store.</summary>
    public IEnumerable<IReadOnlyList<TimelineEntry>> All => _byActivity.Select(static service => service.Entries);

    /// <returns>The oldest first. The list changes with the store.</returns>
    public IReadOnlyList<TimelineEntry> Of(string service) => _services.GetValueOrDefault(service)?.Entries ?? [];

    /// <summary>The events of the instance that this event is about, the newest first.</summary>
    public List<TimelineEntry> OfInstance(HealthEvent one)
    {
        List<TimelineEntry> found = [];
        byte hash = TimelineEntry.HashOf(one);
        foreach (ref readonly TimelineEntry entry in CollectionsMarshal.AsSpan(_services.GetValueOrDefault(one.Service)?.Entries))
        {
            if (entry.InstanceHash == hash
                && string.Equals(entry.Event.ServiceId, one.ServiceId, StringComparison.OrdinalIgnoreCase)
                && string.Equals(entry.Event.Node, one.Node, StringComparison.OrdinalIgnoreCase))
            {
                found.Add(entry);
            }
        }

        found.Reverse();
        return found;
    }

    /// <summary>The time of the newest event that the service may have lost.</summary>
    public DateTimeOffset DroppedUntil(string service) => _services.GetValueOrDefault(service)?.DroppedUntil ?? ForgottenUntil;

    public void Add(TimelineEntry entry)
    {
        ServiceEvents service = Activate(entry.Event.Service);
        service.Entries.Add(entry);
        Resize(service, SizeOf(entry.Event));
        if (service.Entries.Count > EventsPerServiceMax)
        {
            DropOne(service);
        }

        while (Bytes > bytesMax)
        {
            DropOne(_large.Max ?? _byActivity.First!.Value);
        }
    }

    private ServiceEvents Activate(string name)
    {
        if (_services.TryGetValue(name, out ServiceEvents? service))
        {
            _byActivity.Remove(service.Place);
        }
        else
        {
            service = new ServiceEvents(name) { DroppedUntil = ForgottenUntil };
            _services.Add(name, service);
            Resize(service, ServiceOverheadBytes + (sizeof(char) * (long)name.Length));
        }

        _byActivity.AddLast(service.Place);
        return service;
    }

    private void DropOne(ServiceEvents service)
    {
        int place = LeastNeeded(service.Entries);
        TimelineEntry dropped = service.Entries[place];
        service.Entries.RemoveAt(place);
        if (dropped.AppliedAt > service.DroppedUntil)
        {
            service.DroppedUntil = dropped.AppliedAt;
        }

        if (service.Entries.Count < service.Entries.Capacity / 4)
        {
            service.Entries.TrimExcess();
        }

        if (service.Entries.Count > 0)
        {
            Resize(service, -SizeOf(dropped.Event));
            return;
        }

        Resize(service, -service.Bytes);
        _services.Remove(service.Name);
        _byActivity.Remove(service.Place);
        if (service.DroppedUntil > ForgottenUntil)
        {
            ForgottenUntil = service.DroppedUntil;
        }
    }

    /// <summary>
    /// The oldest event of an instance above its share, or else of the service. The last departure goes last, because the returns of a
    /// large service would otherwise erase its outage.
    /// </summary>
    private int LeastNeeded(List<TimelineEntry> entries)
    {
        int departure = entries.FindLastIndex(static entry => entry.Event.Kind == HealthEventKinds.Left);
        if (MayExceedShare(entries) && FindExcess(entries, departure) is { } place)
        {
            return place;
        }

        return departure == 0 && entries.Count > 1 ? 1 : 0;
    }

    /// <summary>False if no instance has more than its share. It hashes no names, because it runs for most events.</summary>
    private static bool MayExceedShare(List<TimelineEntry> entries)
    {
        Span<byte> counts = stackalloc byte[byte.MaxValue + 1];
        counts.Clear();
        foreach (ref readonly TimelineEntry entry in CollectionsMarshal.AsSpan(entries))
        {
            if (++counts[entry.InstanceHash] > ShareEvents)
            {
                return true;
            }
        }

        return false;
    }

    /// <returns>The place of the oldest event of an instance above its share, or null.</returns>
    private int? FindExcess(List<TimelineEntry> entries, int departure)
    {
        _instances.Clear();
        for (int place = 0; place < entries.Count; place++)
        {
            if (place == departure)
            {
                continue;
            }

            (string, string) instance = (entries[place].Event.Node, entries[place].Event.ServiceId);
            (int first, int count) = _instances.GetValueOrDefault(instance, (place, 0));
            if (count == ShareEvents)
            {
                return first;
            }

            _instances[instance] = (first, count + 1);
        }

        return null;
    }

    private void Resize(ServiceEvents service, long change)
    {
        if (service.Bytes > ShareBytes)
        {
            _large.Remove(service);
        }

        service.Bytes += change;
        Bytes += change;
        if (service.Bytes > ShareBytes)
        {
            _large.Add(service);
        }
    }

    /// <summary>The names are kept whole, because ACL rules apply to them.</summary>
    private static long SizeOf(HealthEvent one)
    {
        long names = (long)one.Service.Length + one.ServiceId.Length + one.Node.Length;
        return EventOverheadBytes + (sizeof(char) * (names + one.CheckId.Length + one.Reason.Length + one.Output.Length));
    }

    private static int CompareSizes(ServiceEvents left, ServiceEvents right) =>
        left.Bytes != right.Bytes ? left.Bytes.CompareTo(right.Bytes) : string.CompareOrdinal(left.Name, right.Name);

    private sealed class ServiceEvents
    {
        public ServiceEvents(string name)
        {
            Name = name;
            Place = new LinkedListNode<ServiceEvents>(this);
        }

        public string Name { get; }

        public LinkedListNode<ServiceEvents> Place { get; }

        public List<TimelineEntry> Entries { get; } = [];

        public long Bytes { get; set; }

        public DateTimeOffset DroppedUntil { get; set; }
    }
}

/// <param name="Timestamp">When the server applied the event, by its monotonic clock.</param>
internal readonly record struct TimelineEntry(HealthEvent Event, long Timestamp)
{
    public DateTimeOffset AppliedAt => (Event.Time ?? Event.Before).GetValueOrDefault();

    /// <summary>Lets a pass over the events of a service tell most instances apart without reading their names.</summary>
    public byte InstanceHash { get; } = HashOf(Event);

    /// <summary>The same for all events of an instance, whatever the case of its names.</summary>
    public static byte HashOf(HealthEvent one) => (byte)HashCode.Combine(
        one.Node.GetHashCode(StringComparison.OrdinalIgnoreCase), one.ServiceId.GetHashCode(StringComparison.OrdinalIgnoreCase));
}
