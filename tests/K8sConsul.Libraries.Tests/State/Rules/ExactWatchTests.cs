using K8sConsul.Mesh;
using K8sConsul.State.Commands;
using K8sConsul.State.Tests.Support;
using K8sConsul.State.Watching;

namespace K8sConsul.State.Tests.Rules;

/// <summary>A reader that waits for a missing config entry or service wakes for that one only.</summary>
public sealed class ExactWatchTests
{
    private readonly TestStore _store = new();

    [Fact]
    public void Readers_of_missing_services_sleep_through_other_writes()
    {
        _store.Proxy("n", "p", "api", service: "api-proxy");
        using var watches = new WatchSet();
        _store.Now.ServiceHealth("web", watches);
        _store.Now.ConnectHealth("web", watches);

        _store.Put("key");
        _store.Service("m", "web-admin");
        _store.Proxy("m", "q", "we", service: "other");
        _store.Deregister("m");
        Assert.False(watches.Signalled.IsCompleted);
        _store.Service("m", "WEB");
        Assert.True(watches.Signalled.IsCompleted);
    }

    [Fact]
    public void Readers_of_a_missing_entry_or_kind_sleep_through_other_entries()
    {
        using var entry = new WatchSet();
        using var kind = new WatchSet();
        _store.Now.ConfigEntry(ConfigEntryKinds.ServiceResolver, "web", entry);
        _store.Now.ConfigEntries(ConfigEntryKinds.ServiceResolver, kind);

        Write(new ServiceDefaultsEntry { Name = "web" });
        Assert.Equal((false, false), (entry.Signalled.IsCompleted, kind.Signalled.IsCompleted));
        Write(new ServiceResolverEntry { Name = "web-admin" });
        Assert.Equal((false, true), (entry.Signalled.IsCompleted, kind.Signalled.IsCompleted));
        Write(new ServiceResolverEntry { Name = "web" });
        Assert.True(entry.Signalled.IsCompleted);
    }

    [Fact]
    public void A_reader_of_an_older_version_does_not_miss_the_write()
    {
        StateSnapshot older = _store.Now;
        Write(new ServiceResolverEntry { Name = "web" });
        using var watches = new WatchSet();
        Assert.Null(older.ConfigEntry(ConfigEntryKinds.ServiceResolver, "web", watches).Entry);
        Assert.True(watches.Signalled.IsCompleted);
    }

    [Fact]
    public void Keys_that_nobody_waits_for_do_not_pile_up()
    {
        using var kept = new WatchSet();
        _store.Now.ServiceHealth("web", kept);
        for (int i = 0; i < 10_000; i++)
        {
            using var watches = new WatchSet();
            _store.Now.ServiceHealth($"missing-{i}", watches);
        }

        Assert.InRange(_store.Now.Tables.KeyWatches.Count, 1, 1024);
        _store.Service("n", "web");
        Assert.True(kept.Signalled.IsCompleted);
    }

    private void Write(ConfigEntry entry) => _store.Apply(new ConfigEntryCommand([new(entry)]));
}
