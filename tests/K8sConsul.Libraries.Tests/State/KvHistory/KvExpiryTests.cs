using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Tests.Support;
using K8sConsul.State.Watching;
using static K8sConsul.State.Tests.KvHistory.HistoryStore;

namespace K8sConsul.State.Tests.KvHistory;

public sealed class KvExpiryTests
{
    private readonly TestStore _store = new();

    [Fact]
    public void A_renewal_wakes_nobody_and_the_expiry_is_an_ordinary_deletion()
    {
        ulong written = _store.Write("app/k", "v", second: 0, ttl: 10);
        using var watches = new WatchSet();
        _store.Now.KvList("app/", watches);

        _store.Write("app/k", "v", second: 5, ttl: 10);
        _store.Sweep(14);
        Assert.Equal((written, false), (_store.Kv("app/k")!.ModifyIndex, watches.Signalled.IsCompleted));

        _store.Sweep(15);
        Assert.Equal((null, true, _store.Index), (_store.Kv("app/k"), watches.Signalled.IsCompleted, _store.Now.KvList("app/").Index));
        Assert.False(_store.Now.HasKvDeadlines);
    }

    [Theory]
    [InlineData(KvVerb.Set)]
    [InlineData(KvVerb.Lock)]
    [InlineData(KvVerb.Delete)]
    [InlineData(KvVerb.DeleteTree)]
    public void A_write_without_a_ttl_ends_the_deadline_even_if_the_value_is_the_same(string verb)
    {
        _store.Node("n");
        _store.Session("s", "n");
        _store.Write("k", "v", ttl: 10);

        _store.Apply(new KvCommand(verb, TestStore.Entry("k", "v") with { Session = "s" }));

        Assert.Null(_store.Now.KvDeadline("k"));
        Assert.False(_store.Now.IsKvSweepDue(At(99)));
    }

    [Fact]
    public void A_locked_key_and_a_stale_index_get_no_deadline()
    {
        _store.Node("n");
        _store.Session("s", "n");
        _store.Lock("held", "s");
        _store.Put("free");
        KvCommand write = WriteCommand("held", "v", ttl: 10);

        Assert.Contains("holds it as a lock", _store.Run(write).Refused);
        var operation = new TxnKvOperation(KvVerb.Set, write.Entry) { Expiry = write.Expiry };
        Assert.Contains("holds it as a lock", Assert.Single(_store.Run(new TxnCommand([operation])).Errors).What);
        Assert.False(_store.Run(WriteCommand("free", "v", ttl: 10) with { Verb = KvVerb.Cas }).Succeeded);
        Assert.False(_store.Now.HasKvDeadlines);
    }

    [Fact]
    public void A_sweep_is_bounded_and_begins_with_the_earliest_deadline()
    {
        _store.Write("a", "v", ttl: 3);
        _store.Write("b", "v", ttl: 1);
        _store.Write("c", "v", ttl: 2);

        Assert.False(_store.Sweep(9, stepsMax: 2));
        Assert.Equal("a", Assert.Single(_store.Now.KvEntries(string.Empty)).Key);
        Assert.True(_store.Sweep(9, stepsMax: 2));
        Assert.Equal(0, _store.Now.KvCount);
    }

    /// <summary>Otherwise a TTL would be a way to delete a key without leaving a name.</summary>
    [Fact]
    public void History_shows_who_gave_a_permanent_key_its_ttl_and_leaves_out_renewals()
    {
        _store.Put("k", "v");
        _store.Rule(string.Empty);
        _store.Write("k", "v", second: 1, ttl: 10);
        _store.Write("k", "v", second: 2, ttl: 10);
        _store.Sweep(12);

        Assert.Equal(
            [(KvCauses.Expiry, new KvStamp(At(12), Author: null), 0), (KvCauses.Request, Stamp(1), 10), (KvCauses.Baseline, null, 0)],
            _store.Now.KvVersions("k").Select(static version => (version.Cause, version.Stamp, version.Ttl.Seconds)));
        Assert.Equal("delete v v", _store.History("k"));
    }
}
