using K8sConsul.Mesh;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Tests.Support;
using static K8sConsul.State.Tests.KvHistory.HistoryStore;

namespace K8sConsul.State.Tests.KvHistory;

/// <summary>What format version 11 changes in the history, and that nothing of it happens before an entry has that version.</summary>
public sealed class KvFormatTests
{
    private readonly TestStore _store = new();

    [Theory]
    [InlineData(false, "2 2 2")]
    [InlineData(true, "2 1")]
    public void A_job_that_replaces_a_folder_adds_a_version_only_for_a_change(bool isRaised, string history)
    {
        Begin(isRaised, versions: 2);

        foreach (string value in (string[])["1", "2", "2", "2"])
        {
            _store.Apply(new TxnCommand([Step(KvVerb.DeleteTree, "app/"), Step(KvVerb.Set, "app/k", value)]) { Stamp = Stamp(0) });
        }

        Assert.Equal(history, _store.History("app/k"));
    }

    [Fact]
    public void A_transaction_that_undoes_its_own_writes_adds_no_version_also_if_it_raises_the_format()
    {
        Begin(isRaised: false, versions: 1);
        _store.Write("app/k", "1");
        _store.Write("app/k", "2");
        TxnOperation[] steps =
            [Step(KvVerb.Set, "app/k", "3"), Step(KvVerb.Set, "app/k", "2"), Step(KvVerb.Set, "app/new"), Step(KvVerb.Delete, "app/new")];

        _store.Apply(new TxnCommand(steps) { Stamp = Stamp(0) with { Message = "first" } });

        Assert.Equal(("2 1", string.Empty), (_store.History("app/k"), _store.History("app/new")));
        Assert.Equal(FormatVersion.Release24, _store.Now.UsedVersion);
    }

    [Fact]
    public void A_setting_counts_as_a_lock_only_while_it_is_held()
    {
        Begin(isRaised: true);
        _store.Session("s", "n");
        ulong written = _store.Write("app/k", "v");
        Assert.True(_store.Lock("app/k", "s"));
        ulong held = _store.Index;
        Assert.True(_store.Now.IsKvLockSince("app/k", written));

        ulong released = _store.Destroy("s");
        _store.Write("app/k", "later");

        Assert.Equal([false, true, false], new[] { written, held, released }.Select(index => _store.Now.IsKvLockSince("app/k", index)));
        Assert.Equal("later v", _store.History("app/k"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_key_that_was_deleted_with_its_session_is_no_setting_in_either_format(bool isRaised)
    {
        Begin(isRaised);
        _store.Session("s", "n", SessionBehavior.Delete);
        Assert.True(_store.Lock("app/worker", "s", "starting"));
        ulong starting = _store.Index;
        Assert.True(_store.Lock("app/worker", "s", "ready"));
        _store.Destroy("s");

        Assert.True(_store.Now.IsKvLockSince("app/worker", starting));
        Assert.Equal(isRaised ? FormatVersion.Release24 : FormatVersion.Release23, Load(Save(_store.Now)).RequiredVersion());
    }

    [Fact]
    public void A_key_that_was_acquired_before_the_format_was_raised_is_known_as_held()
    {
        Begin(isRaised: false);
        _store.Session("s", "n");
        Assert.True(_store.Lock("app/worker", "s"));
        ulong held = _store.Index;
        _store.Apply(new RaiseFormatCommand());

        Assert.True(_store.Unlock("app/worker", "s"));
        _store.Delete("app/worker");

        Assert.True(Load(Save(_store.Now)).IsKvLockSince("app/worker", held));
    }

    [Theory]
    [InlineData(false, "unknown")]
    [InlineData(true, "absent")]
    public void A_forgotten_key_leaves_a_gap_only_in_its_own_folder(bool isRaised, string ofOtherFolder)
    {
        Begin(isRaised, maxAge: 10);
        ulong written = _store.Write("app/billing/old", "v");
        _store.Apply(new KvCommand(KvVerb.Delete, TestStore.Entry("app/billing/old")) { Stamp = Stamp(0) });
        _store.Sweep(10);
        _store.Write("app/shop/new", "v", second: 10);

        Assert.Equal(("unknown", ofOtherFolder), (_store.ValueAt("app/billing/old", written), _store.ValueAt("app/shop/new", written)));
        Assert.Contains(_store.Now.KvGaps("app/", isPrefix: true), gap => gap.Index > written);
        Assert.Equal(isRaised ? FormatVersion.Release24 : FormatVersion.Release23, Load(Save(_store.Now)).RequiredVersion());
    }

    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    public void The_gaps_of_a_rule_are_bounded_and_cover_every_forgotten_key(ulong seed)
    {
        var random = new SeededRandom(seed);
        string[] parts = ["a", "b/", "\U0001F600", "\U0001F601", new('x', 63)];
        List<KvGap> forgotten = [];
        IReadOnlyList<KvGap> gaps = [];
        for (int i = 0; i < 500; i++)
        {
            string key = string.Concat(Enumerable.Range(0, 6).Select(_ => random.PickFrom(parts)));
            forgotten.Add(new KvGap(key, (ulong)random.Next(1000), Time: null));
            gaps = forgotten[^1].AddTo(gaps);
            Assert.InRange(gaps.Count, 1, KvGap.CountMax);
        }

        Assert.All(forgotten, key => Assert.Contains(gaps, gap => gap.Concerns(key.Prefix, isPrefix: false) && gap.Index >= key.Index));
        Assert.All(gaps, static gap => Assert.False(gap.Prefix.Length > 128 || char.IsHighSurrogate(gap.Prefix.LastOrDefault())));
    }

    private static TxnKvOperation Step(string verb, string key, string value = "") => new(verb, TestStore.Entry(key, value));

    private void Begin(bool isRaised, int versions = 10, int maxAge = 0)
    {
        _store.Node("n");
        _store.Rule("app/", versions, maxAge);
        if (isRaised)
        {
            _store.Apply(new RaiseFormatCommand());
        }
    }
}
