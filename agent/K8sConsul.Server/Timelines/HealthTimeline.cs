using K8sConsul.State;

namespace K8sConsul.Server.Timelines;

/// <summary>When and why instances left DNS, as this server has seen it. The applier writes, and any thread may read.</summary>
/// <param name="entryAgeMax">The longest time that may have passed since the entry under way was committed.</param>
/// <param name="onEvent">Called by the applier for each event of an instance that has a time.</param>
internal sealed class HealthTimeline(Func<TimeSpan> entryAgeMax, Action<HealthEvent> onEvent, TimeProvider time) : IInstanceObserver
{
    /// <summary>An entry that may be older gets no time, so this is the precision of the times.</summary>
    public static readonly TimeSpan EntryAgeMax = TimeSpan.FromSeconds(5);

    public const int BytesMax = 8 * 1024 * 1024;

    private const int FlapBytesMax = BytesMax / 8;

    private const int MarksMax = 16;

    /// <summary>Readers hold it only to copy references, so that they do not delay the applier.</summary>
    private readonly Lock _gate = new();

    // All guarded by _gate.
    private readonly TimelineStore _events = new(BytesMax - FlapBytesMax);
    private readonly FlapTracker _flaps = new(FlapBytesMax, time);
    private readonly List<HealthEvent> _marks = [];
    private DateTimeOffset _followedSince = time.GetUtcNow();
    private ulong _replacedIndex;

    public void OnChanged(ulong index, InstanceChange change)
    {
        foreach (HealthEvent found in HealthEventRules.Of(index, change))
        {
            HealthEvent added = Add(Dated(found));
            if (added.Time is not null)
            {
                onEvent(added);
            }
        }
    }

    public void OnRestored(ulong index)
    {
        const string Reason = "a snapshot was restored, which may have changed any instance";
        lock (_gate)
        {
            AddMark(Dated(new HealthEvent(index, HealthEventKinds.Restored, HealthEventCauses.Snapshot, Reason)));
            FollowFrom(index);
        }
    }

    public void OnSnapshotLoaded(ulong index)
    {
        const string Reason = "the server caught up from a snapshot, and has missed the events before it";
        lock (_gate)
        {
            // The snapshot that a server starts from interrupts nothing.
            if (_events.Bytes > 0)
            {
                AddMark(new HealthEvent(index, HealthEventKinds.Skipped, HealthEventCauses.Snapshot, Reason) { Time = time.GetUtcNow() });
            }

            FollowFrom(index);
        }
    }

    /// <summary>Since when the timeline of a service without events is complete.</summary>
    public DateTimeOffset EmptySince()
    {
        lock (_gate)
        {
            return CopyOf([], _events.ForgottenUntil).CompleteSince;
        }
    }

    /// <summary>The events of one service, whatever the case of its name.</summary>
    public TimelineCopy Read(string service)
    {
        lock (_gate)
        {
            return CopyOf([_events.Of(service)], _events.DroppedUntil(service));
        }
    }

    /// <summary>The events of all services. The copy is complete only as to each service's last events.</summary>
    public TimelineCopy ReadAll()
    {
        lock (_gate)
        {
            return CopyOf(_events.All, _events.ForgottenUntil);
        }
    }

    /// <returns>In the order of their names.</returns>
    public IReadOnlyList<FlappingInstance> Flapping()
    {
        List<FlappingInstance> flapping;
        lock (_gate)
        {
            flapping = _flaps.Flapping();
        }

        return
        [
            .. flapping.OrderBy(static one => one.Service, StringComparer.Ordinal)
                .ThenBy(static one => one.Node, StringComparer.Ordinal)
                .ThenBy(static one => one.ServiceId, StringComparer.Ordinal),
        ];
    }

    private HealthEvent Dated(HealthEvent found) =>
        entryAgeMax() <= EntryAgeMax ? found with { Time = time.GetUtcNow() } : found with { Before = time.GetUtcNow() };

    private HealthEvent Add(HealthEvent dated)
    {
        lock (_gate)
        {
            HealthEvent added = dated.Kind is HealthEventKinds.Joined or HealthEventKinds.Returned ? WithPast(dated) : dated;
            _events.Add(new TimelineEntry(added, time.GetTimestamp()));
            if (added is { Kind: HealthEventKinds.Left, Time: not null })
            {
                _flaps.NoteDeparture(new FlappingInstance(added.Service, added.ServiceId, added.Node));
            }

            return added;
        }
    }

    /// <summary>
    /// Only its earlier events tell whether an instance that enters DNS returns: one that is registered again does, and one whose first
    /// check passes does not.
    /// </summary>
    private HealthEvent WithPast(HealthEvent entering)
    {
        bool isNew = false;
        foreach ((HealthEvent earlier, long timestamp) in _events.OfInstance(entering))
        {
            if (earlier.Index <= _replacedIndex)
            {
                break;
            }

            if (earlier.Kind == HealthEventKinds.Left)
            {
                bool isTimed = earlier.Time is not null && entering.Time is not null;
                long? absent = isTimed ? (long)Math.Round(time.GetElapsedTime(timestamp).TotalSeconds) : null;
                return entering with { Kind = HealthEventKinds.Returned, AbsentSeconds = absent };
            }

            isNew |= earlier.Kind == HealthEventKinds.Registered;
        }

        return isNew ? entering with { Kind = HealthEventKinds.Joined } : entering;
    }

    private void AddMark(HealthEvent mark)
    {
        if (_marks.Count == MarksMax)
        {
            _marks.RemoveAt(0);
        }

        _marks.Add(mark);
    }

    private void FollowFrom(ulong index)
    {
        _replacedIndex = index;
        _followedSince = time.GetUtcNow();
    }

    private TimelineCopy CopyOf(IEnumerable<IReadOnlyList<TimelineEntry>> services, DateTimeOffset droppedUntil) => new(
        [.. services.Select(static entries => entries.Select(static entry => entry.Event).ToArray())],
        [.. _marks],
        droppedUntil > _followedSince ? droppedUntil : _followedSince);
}

/// <param name="Services">The events of each service, the oldest first.</param>
/// <param name="Marks">The replacements of the whole catalog.</param>
internal sealed record TimelineCopy(IReadOnlyList<HealthEvent[]> Services, IReadOnlyList<HealthEvent> Marks, DateTimeOffset CompleteSince);
