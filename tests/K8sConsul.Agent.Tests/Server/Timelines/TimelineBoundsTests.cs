using K8sConsul.Server.Timelines;

namespace K8sConsul.Server.Tests.Timelines;

public sealed class TimelineBoundsTests
{
    private const int BytesMax = 64 * 1024;

    private readonly TimelineStore _store = new(BytesMax);
    private readonly ManualTime _time = new();

    [Fact]
    public void Flapping_services_and_huge_names_evict_only_their_own_events()
    {
        Add("quiet");
        Add("quiet");
        for (int i = 0; i < 3000; i++)
        {
            Add($"flapping-{i % 3}");
        }

        Add(new string('x', BytesMax));
        Assert.Equal(2, _store.Of("quiet").Count);
        Assert.Equal(default, _store.DroppedUntil("quiet"));
        Assert.InRange(_store.Of("flapping-0").Count, _store.Of("flapping-1").Count - 1, _store.Of("flapping-1").Count + 1);
    }

    [Fact]
    public void A_flapping_instance_evicts_only_its_own_events()
    {
        Add("pair", "quiet", HealthEventKinds.Left);
        Add("pair", "quiet", HealthEventKinds.Returned);
        for (int i = 0; i < TimelineStore.EventsPerServiceMax; i++)
        {
            Add("pair", "flapping", HealthEventKinds.Left);
            Add("pair", "flapping", HealthEventKinds.Returned);
        }

        Assert.Equal(2, _store.Of("pair").Count(static entry => entry.Event.ServiceId == "quiet"));
    }

    [Fact]
    public void The_returns_of_a_large_service_do_not_erase_its_outage()
    {
        foreach (string kind in (string[])[HealthEventKinds.Left, HealthEventKinds.Returned])
        {
            for (int i = 0; i < 250; i++)
            {
                Add("fleet", $"fleet-{i}", kind);
            }
        }

        HealthEvent oldest = _store.Of("fleet")[0].Event;
        Assert.Equal(("fleet-249", HealthEventKinds.Left), (oldest.ServiceId, oldest.Kind));
        Assert.True(_store.DroppedUntil("fleet") > oldest.Time);
    }

    [Fact]
    public void Among_many_small_services_the_one_that_has_been_quiet_for_longest_is_forgotten()
    {
        Add("old");
        DateTimeOffset old = _time.GetUtcNow();
        for (int i = 0; i < 1000; i++)
        {
            Add($"job-{i}");
        }

        Assert.Empty(_store.Of("old"));
        Assert.Single(_store.Of("job-999"));

        Add("old");
        Assert.InRange(_store.DroppedUntil("old"), old, _time.GetUtcNow());
    }

    [Fact]
    [Searched]
    public void No_event_after_the_stated_time_is_missing()
    {
        var random = new Random(FreshSeed.Or(72));
        List<(string Service, DateTimeOffset Time)> added = [];
        for (int i = 0; i < 3000; i++)
        {
            string service = $"s{random.Next(random.Next(1, 150))}";
            Add(service, $"i{random.Next(random.Next(1, 20))}", random.Next(5) == 0 ? HealthEventKinds.Left : HealthEventKinds.Returned);
            added.Add((service, _time.GetUtcNow()));

            string asked = $"s{random.Next(150)}";
            DateTimeOffset since = _store.DroppedUntil(asked);
            Assert.Equal(
                added.Count(one => one.Service == asked && one.Time > since), _store.Of(asked).Count(one => one.AppliedAt > since));
        }
    }

    [Fact]
    public void The_tracker_forgets_the_oldest_departures_when_it_is_full()
    {
        var tracker = new FlapTracker(BytesMax, _time);
        for (int i = 0; i < 1000 * FlapTracker.Departures; i++)
        {
            tracker.NoteDeparture(new FlappingInstance("web", $"web-{i / FlapTracker.Departures}", "n1"));
        }

        Assert.InRange(tracker.Flapping().Count, 100, 200);
        Assert.Equal("web-999", tracker.Flapping()[^1].ServiceId);
    }

    [Fact]
    public void Only_the_leader_logs_and_it_counts_what_the_limit_leaves_out()
    {
        var logger = new CollectingLogger<TransitionLog>();
        bool isLeader = false;
        var log = new TransitionLog(() => isLeader, _time, logger);
        log.Write(EventOf("web"));
        Assert.Empty(logger.Lines);

        isLeader = true;
        for (int i = 0; i < TransitionLog.Burst + 7; i++)
        {
            log.Write(EventOf("web"));
        }

        _time.Advance(TimeSpan.FromSeconds(1));
        log.Write(EventOf("db"));
        Assert.Equal(TransitionLog.Burst + 2, logger.Lines.Count);
        Assert.EndsWith("count=7", logger.Lines.ElementAt(TransitionLog.Burst), StringComparison.Ordinal);
        Assert.EndsWith("event=left service=db id=i node=n reason=its agent failed", logger.Lines.Last(), StringComparison.Ordinal);
    }

    private HealthEvent EventOf(string service) => new(1, HealthEventKinds.Left, HealthEventCauses.Agent, "its agent failed")
    {
        Service = service,
        ServiceId = "i",
        Node = "n",
        Time = _time.GetUtcNow(),
    };

    private void Add(string service, string instance = "i", string kind = HealthEventKinds.Left)
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        _store.Add(new TimelineEntry(EventOf(service) with { ServiceId = instance, Kind = kind }, Timestamp: 0));
        Assert.InRange(_store.Bytes, 0, BytesMax);
    }
}
