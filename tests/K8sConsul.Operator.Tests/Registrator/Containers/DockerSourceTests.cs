using K8sConsul.Registrator.Containers;
using K8sConsul.Registrator.Reconciliation;

namespace K8sConsul.Registrator.Tests.Containers;

/// <summary>What the source announces while its engine changes, hangs, restarts or loses events.</summary>
public sealed class DockerSourceTests : IAsyncDisposable
{
    private static readonly ContainerOptions _options = new() { Health = true };
    private static readonly Container _web = TestHost.Web;
    private static readonly Container _db = _web with { Id = "c2", Name = "db" };

    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly CollectingLogger<DockerSource> _log = new();
    private readonly FakeEngine _engine;
    private readonly DockerSource _source;
    private readonly Lock _lock = new();
    private volatile Task<string> _address = Task.FromResult("10.0.0.9");
    private volatile DesiredState? _announced;
    private int _announcements;
    private Task _running = Task.CompletedTask;

    public DockerSourceTests()
    {
        _engine = new FakeEngine(_time);
        _source = new DockerSource(_engine, _options, "host1", token => _address.WaitAsync(token), _time, _log);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.EndAsync(_running);
        _stop.Dispose();
    }

    [Fact]
    public async Task A_stop_is_announced_although_the_inspection_hangs_and_other_containers_go_on()
    {
        Start(_web, _db);
        await AnnouncesAsync("web passing, db passing");
        _engine.Faults["c1"] = new TaskCompletionSource().Task;

        _engine.Tell(new ContainerEvent("c1", LinuxSignal.Terminate, _time.GetUtcNow()));
        await AnnouncesAsync("web critical, db passing");

        _engine.Change(_db with { IsPaused = true });
        await AnnouncesAsync("web critical, db critical");
    }

    [Fact]
    public async Task A_container_whose_inspection_throws_anything_keeps_its_services_and_the_others_go_on()
    {
        Start(_web, _db);
        await AnnouncesAsync("web passing, db passing");
        _engine.Faults["c1"] = Task.FromException(new FormatException("odd"));

        _engine.Tell(new ContainerEvent("c1"));
        await Eventually.TrueAsync(() => _source.Failure == "the container c1 cannot be read: odd", "the container is reported");
        _engine.Change(_db with { IsPaused = true });

        await AnnouncesAsync("web passing, db critical");
    }

    [Fact]
    public async Task A_container_whose_tags_fail_is_logged_and_the_source_stays_complete()
    {
        Start(_web with { TagsError = "no such label" }, _db);

        await AnnouncesAsync("db passing");
        await Eventually.TrueAsync(() => Logged("-tags fails for the container web: no such label"), "the container is reported");
        Assert.Null(_source.Failure);
        Assert.False(_announced!.IsPartial);
    }

    [Fact]
    public async Task An_ignored_port_is_logged()
    {
        Start(_web with { IgnoredPorts = ["http/tcp"] });

        await AnnouncesAsync("web passing");
        Assert.True(Logged("such as \"http/tcp\""));
    }

    [Fact]
    public async Task SIGHUP_changes_nothing()
    {
        Start(_web, _db);
        await AnnouncesAsync("web passing, db passing");

        _engine.Tell(new ContainerEvent("c1", Signal: 1, _time.GetUtcNow()));
        _engine.Change(_db with { IsPaused = true });

        await AnnouncesAsync("web passing, db critical");
    }

    [Fact]
    public async Task A_stop_that_began_before_the_registrator_is_found_and_a_restart_ends_it()
    {
        _engine.History.Add(new ContainerEvent("c1", LinuxSignal.Terminate, _time.GetUtcNow().AddMinutes(-1)));
        Start(_web);
        await AnnouncesAsync("web critical");

        _engine.Change(_web with { StartedAt = _time.GetUtcNow() });
        await AnnouncesAsync("web passing");
    }

    [Fact]
    public async Task Lost_events_are_repaired_by_the_next_list()
    {
        Start(_web, _db);
        await AnnouncesAsync("web passing, db passing");
        _engine.Containers["c1"] = _web with { Health = HealthStatus.Unhealthy };
        _engine.Containers.TryRemove("c2", out _);

        await AdvanceAsync(_options.Resync);

        await AnnouncesAsync("web critical");
    }

    [Fact]
    public async Task A_stop_expires_only_when_the_engine_shows_that_the_container_has_survived()
    {
        Start(_web, _db);
        await AnnouncesAsync("web passing, db passing");
        _engine.Tell(new ContainerEvent("c1", LinuxSignal.Terminate, _time.GetUtcNow()));
        await AnnouncesAsync("web critical, db passing");

        // The log is read first, because until that line the timer may be the retry of an inspection.
        _engine.Stop();
        await Eventually.TrueAsync(() => Logged("ended its events") && _time.NextDue < _options.Resync, "the source waits to reconnect");
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal("web critical, db passing", Describe(_source.Read(_time.GetUtcNow())));
        await Eventually.TrueAsync(() => _source.Failure == "down", "the next attempt fails");

        _engine.Containers.TryRemove("c2", out _);
        await Eventually.TrueAsync(() => _time.Armed > 0, "the source waits again");
        _engine.Start();
        _time.Advance(TimeSpan.FromSeconds(1));
        await AnnouncesAsync("web passing");
        Assert.Null(_source.Failure);
    }

    [Fact]
    public async Task A_container_that_cannot_be_inspected_keeps_its_services_and_is_tried_again()
    {
        var fault = new TaskCompletionSource();
        _engine.Faults["c1"] = fault.Task;
        Start(_web, _db);
        Assert.Null(_source.Read(_time.GetUtcNow()));

        fault.SetException(new EngineException("no answer"));
        await AnnouncesAsync("db passing");
        Assert.True(_announced!.IsPartial);
        Assert.Equal(["c1"], _announced.KeptOwners);
        Assert.Equal("no answer", _source.Failure);

        _engine.Faults.Clear();
        await AdvanceAsync(TimeSpan.FromMilliseconds(200));
        await AnnouncesAsync("web passing, db passing");
        Assert.False(_announced.IsPartial);
        Assert.Null(_source.Failure);
    }

    [Fact]
    public async Task A_name_server_that_hangs_and_then_fails_delays_no_event_and_changes_no_address()
    {
        Start(_web);
        await AnnouncesAsync("web passing");
        var lookup = new TaskCompletionSource<string>();
        _address = lookup.Task;
        await AdvanceAsync(_options.Resync);

        _engine.Change(_web with { IsPaused = true });
        await AnnouncesAsync("web critical");

        _engine.Containers["c2"] = _db;
        lookup.SetResult(string.Empty);
        await AnnouncesAsync("web critical, db passing");
        Assert.All(_announced!.Services, service => Assert.Equal("10.0.0.9", service.Registration.Address));
    }

    [Fact]
    public async Task Containers_are_read_although_the_events_are_denied()
    {
        var slow = new TaskCompletionSource();
        _engine.Faults["c1"] = slow.Task;
        _engine.DeniesEvents = true;
        Start(_web);

        slow.SetResult();

        await AnnouncesAsync("web passing");
        await Eventually.TrueAsync(() => Logged("forbidden"), "the denial is logged");
        Assert.Null(_source.Failure);
    }

    [Fact]
    public async Task Hundreds_of_containers_are_announced_together()
    {
        Start([.. Enumerable.Range(0, 500).Select(number => _web with { Id = $"c{number}", Name = $"web{number}" })]);

        await Eventually.TrueAsync(() => _announced is not null, "the first list is announced");

        Assert.Equal((500, 1), (_announced!.Services.Count, _announcements));
    }

    [Fact]
    public async Task An_engine_without_containers_is_announced()
    {
        Start();

        await Eventually.TrueAsync(() => _announced is { Services.Count: 0, IsPartial: false }, "the empty list is announced");
    }

    private static string? Describe(DesiredState? desired) => desired is null
        ? null
        : string.Join(", ", desired.Services.Select(service => $"{service.Registration.ID!.Split(':')[1]} {service.Reported!.Status}"));

    private void Start(params Container[] containers)
    {
        foreach (Container container in containers)
        {
            _engine.Containers[container.Id] = container;
        }

        _running = _source.RunAsync(Announce, _stop.Token);
    }

    private void Announce()
    {
        lock (_lock)
        {
            _announcements++;
            _announced = _source.Read(_time.GetUtcNow());
        }
    }

    private Task AnnouncesAsync(string expected) => Eventually.TrueAsync(() => Describe(_announced) == expected, expected);

    private async Task AdvanceAsync(TimeSpan pause)
    {
        await Eventually.TrueAsync(() => _time.NextDue == pause, $"the source pauses for {pause}");
        _time.Advance(pause);
    }

    private bool Logged(string text) => _log.Lines.Any(line => line.Contains(text, StringComparison.Ordinal));
}
