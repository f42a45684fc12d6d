using K8sConsul.Mesh;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;
using K8sConsul.State.Records;
using K8sConsul.State.Tests.Support;
using static K8sConsul.State.Tests.KvHistory.HistoryStore;

namespace K8sConsul.State.Tests.KvHistory;

public sealed class KvHistoryTests
{
    private readonly TestStore _store = new();

    [Fact]
    public void A_state_that_never_used_history_or_expiry_stores_nothing_of_them()
    {
        _store.Put("a/1");
        _store.Put("a/2");
        _store.Put("b");
        _store.DeleteTree("a/");

        IEnumerable<StateRecord> records = RecordStream.Split([Save(_store.Now)]);
        Assert.Equal([CommandType.Kv, CommandType.Tombstone, CommandType.Index], records.Select(static record => record.Type).Distinct());
        Assert.Equal(["kvs", "tombstones"], _store.Now.Tables.All(Schema.Indexes).Select(static row => row.Name));
        Assert.Equal(FormatVersion.Initial, _store.Now.RequiredVersion());
    }

    [Fact]
    public void The_first_change_also_saves_the_value_before_it()
    {
        ulong old = _store.Put("app/port", "80");
        _store.Rule("app/");
        Assert.Equal(string.Empty, _store.History("app/port"));

        ulong changed = _store.Write("app/port", "81", second: 5);

        Assert.Equal(
            [(changed, KvCauses.Request, Stamp(5)), (old, KvCauses.Baseline, null)],
            _store.Now.KvVersions("app/port").Select(static version => (version.Index, version.Cause, version.Stamp)));
        Assert.Equal(("81 80", "unknown"), (_store.History("app/port"), _store.ValueAt("app/port", old - 1)));
        Assert.Equal(FormatVersion.Release23, Load(Save(_store.Now)).RequiredVersion());
    }

    [Fact]
    public void Locking_alone_adds_no_version_and_a_session_that_deletes_its_key_is_dated_by_the_next_sweep()
    {
        _store.Node("n");
        _store.Session("s", "n", SessionBehavior.Delete);
        _store.Rule(string.Empty);
        _store.Write("lock", "v");
        Assert.True(_store.Lock("lock", "s") && _store.Unlock("lock", "s") && _store.Lock("lock", "s"));
        _store.Deregister("n");

        Assert.Equal("delete v", _store.History("lock"));
        Assert.Equal((KvCauses.Session, null), (Latest("lock").Cause, Latest("lock").Stamp));
        Assert.True(_store.Now.IsKvSweepDue(At(7)));

        _store.Sweep(7);

        Assert.Equal(new KvStamp(At(7), Author: null), Latest("lock").Stamp);
        Assert.False(_store.Now.IsKvSweepDue(At(8)));
    }

    [Fact]
    public void Age_counts_from_the_replacement_and_a_quiet_key_keeps_its_author()
    {
        _store.Rule(string.Empty, maxAge: 100);
        _store.Write("k", "old", second: 0);
        _store.Write("k", "mistake", second: 1000);

        _store.Sweep(1099);
        Assert.Equal("mistake old", _store.History("k"));
        _store.Sweep(9999);
        Assert.Equal(("mistake", Stamp(1000)), (_store.History("k"), Latest("k").Stamp));
    }

    [Fact]
    public void A_time_in_the_future_does_not_keep_its_version_and_the_later_ones()
    {
        _store.Rule(string.Empty, maxAge: 100);
        Array.ForEach(["a", "b", "c"], key => _store.Write(key, "old"));
        _store.Write("a", "new", second: 1_000_000);
        _store.Write("b", "new", second: 10);
        _store.Write("c", "new", second: 11);

        Assert.False(_store.Now.IsKvSweepDue(At(109)));
        _store.Sweep(110);

        Assert.Equal(("new", "new", "new old"), (_store.History("a"), _store.History("b"), _store.History("c")));
    }

    [Fact]
    public void The_byte_limit_drops_what_was_replaced_first_and_a_value_that_cannot_fit_drops_no_other()
    {
        string kilobyte = new('x', 1000);
        _store.Put("ancient", kilobyte);
        _store.Rule(string.Empty, maxBytes: 2500);
        _store.Write("huge", new string('x', 3000));
        foreach (string key in (string[])["a", "b"])
        {
            _store.Write(key, kilobyte);
            _store.Write(key, "2");
        }

        _store.Write("ancient", "2");
        _store.Write("huge", "2");

        Assert.Equal([1, 2, 2, 1], ((string[])["a", "b", "ancient", "huge"]).Select(key => _store.Now.KvVersions(key).Count()));
    }

    [Fact]
    public void A_deleted_key_that_loses_its_versions_does_not_look_as_if_it_had_never_existed()
    {
        _store.Rule(string.Empty, maxAge: 10);
        ulong written = _store.Write("k", "v");
        ulong deleted = _store.Apply(new KvCommand(KvVerb.Delete, TestStore.Entry("k")) { Stamp = Stamp(0) });
        Assert.Equal("v", _store.ValueAt("k", written));

        _store.Sweep(10);

        Assert.Empty(_store.History("k"));
        Assert.Equal(("unknown", "absent"), (_store.ValueAt("k", written), _store.ValueAt("k", deleted)));
    }

    [Fact]
    public void A_purge_leaves_a_marker_and_no_former_value_in_a_snapshot()
    {
        _store.Rule("app/");
        ulong leaked = _store.Write("app/password", "hunter2");
        _store.Write("app/password", "new");
        _store.Write("app/password2", "hunter2");
        _store.Delete("app/password2");

        Assert.True(_store.Purge("app/password"));
        Assert.Equal(("new purge", "delete hunter2"), (_store.History("app/password"), _store.History("app/password2")));
        Assert.True(_store.Purge("app/", isPrefix: true));

        Assert.False(_store.Purge("app/", isPrefix: true));
        Assert.Equal("unknown", _store.ValueAt("app/password", leaked));
        Assert.Equal("purger", _store.Now.KvVersions("app/password").Last().Stamp!.Author!.Subject);
        Assert.Equal(-1, Save(_store.Now).AsSpan().IndexOf("hunter2"u8));
    }

    [Fact]
    public void The_longest_prefix_decides_and_a_rule_takes_its_versions_with_it()
    {
        _store.Rule("a/");
        foreach (string value in (string[])["1", "2", "3"])
        {
            Array.ForEach(["a/k", "a/few/k", "a/none/k", "b"], key => _store.Write(key, value));
        }

        _store.Rule("a/few/", versions: 1);
        _store.Rule("a/none/", versions: 0);
        Assert.Equal(["3 2 1", "3 2", string.Empty, string.Empty], Histories());

        _store.RemoveRule("a/");
        Assert.Equal([string.Empty, "3 2", string.Empty, string.Empty], Histories());

        IEnumerable<string> Histories() => ((string[])["a/k", "a/few/k", "a/none/k", "b"]).Select(key => _store.History(key));
    }

    [Fact]
    public void A_transaction_leaves_one_version_of_a_key_or_none_if_it_fails()
    {
        _store.Rule(string.Empty);
        _store.Write("k", "1");
        TxnOperation[] writes = [Set("2"), new TxnKvOperation(KvVerb.Delete, TestStore.Entry("k")), Set("3")];

        _store.Run(new TxnCommand([.. writes, new TxnKvOperation(KvVerb.Get, TestStore.Entry("missing"))]) { Stamp = Stamp(1) });
        Assert.Equal("1", _store.History("k"));
        _store.Run(new TxnCommand(writes) { Stamp = Stamp(2, "bob") });

        Assert.Equal(("3 1", Stamp(2, "bob")), (_store.History("k"), Latest("k").Stamp));

        static TxnKvOperation Set(string value) => new(KvVerb.Set, TestStore.Entry("k", value));
    }

    [Fact]
    public void A_stamp_does_not_pass_to_the_next_command_of_a_batch()
    {
        _store.Rule(string.Empty);
        _store.Store.Apply(_store.Index + 1, WriteCommand("a", "1"));
        _store.Store.Apply(_store.Index + 2, new KvCommand(KvVerb.Set, TestStore.Entry("b")));
        _store.Store.Publish();

        Assert.Equal((Stamp(0), null), (Latest("a").Stamp, Latest("b").Stamp));
    }

    [Fact]
    public void The_number_of_rules_is_bounded()
    {
        foreach (int number in Enumerable.Range(0, 1024))
        {
            _store.Rule($"{number}/");
        }

        _store.Rule("0/", versions: 1);
        Assert.Contains("at most 1024", _store.Run(new KvRetentionCommand(new() { Prefix = "more/" }, IsDeletion: false)).Refused);
    }

    [Fact]
    public void A_snapshot_keeps_every_field_of_versions_and_deadlines()
    {
        var author = new KvAuthor { AccessorId = "1", Description = "2", AuthMethod = "3", Subject = "4", Node = "5", Address = "6" };
        _store.Rule("k", maxAge: 5);
        KvCommand first = WriteCommand("key", "first", ttl: 9);
        _store.Apply(first with { Entry = first.Entry with { Flags = 7 }, Stamp = new(At(1), author) });
        _store.Write("key", "second", ttl: 8);

        StateSnapshot loaded = Load(Save(_store.Now));

        Assert.Equivalent(_store.Now.KvVersions("key").ToList(), loaded.KvVersions("key").ToList(), strict: true);
        Assert.Equal(_store.Now.KvDeadline("key"), loaded.KvDeadline("key"));
        Assert.Equal(_store.Now.KvRetentionOf("key"), loaded.KvRetentionOf("key"));
        Assert.Equal(_store.Now.KvHistoryBytes(), loaded.KvHistoryBytes());
    }

    private KvVersionRecord Latest(string key) => _store.Now.KvVersions(key).First();
}
