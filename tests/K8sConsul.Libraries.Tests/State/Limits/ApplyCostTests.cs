using K8sConsul.State.Commands;
using K8sConsul.State.Limits;
using K8sConsul.State.Records;
using K8sConsul.State.Tests.KvHistory;
using K8sConsul.State.Tests.Support;
using static K8sConsul.State.Tests.Limits.LargeCommands;

namespace K8sConsul.State.Tests.Limits;

/// <summary>The commands whose work follows the state, and not their own size.</summary>
public sealed class ApplyCostTests
{
    private static readonly KvCommand _deleteTree = new(KvVerb.DeleteTree, TestStore.Entry("app/"));

    private readonly TestStore _store = new();

    [Fact]
    public void A_transaction_keeps_its_trees_as_they_were_without_copying_them()
    {
        _store.PutKeys(20_000);
        TxnKvOperation read = new(KvVerb.GetTree, TestStore.Entry("app/"));
        var command = new TxnCommand([.. Enumerable.Repeat(read, 100), new TxnKvOperation(KvVerb.DeleteTree, read.Entry), read]);
        ApplyCost cost = _store.Rehearse(command).Cost;

        long allocated = GC.GetAllocatedBytesForCurrentThread();
        CommandResult result = _store.Run(command);
        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;

        Assert.InRange(allocated, 0, 2 * Mebibyte);
        Assert.InRange(cost.Bytes, 0, 2 * Mebibyte);
        Assert.InRange(cost.Release23Bytes, 100 * Mebibyte, long.MaxValue);
        Assert.Equal((2_000_000, 0), (result.Results.Count(), _store.Now.KvCount));
    }

    [Fact]
    public void Deleting_a_tree_with_history_takes_no_more_than_the_history_that_stays()
    {
        _store.PutKeys(30_000);
        _store.Rule("app/", maxBytes: Mebibyte);

        RehearsalResult result = _store.Rehearse(_deleteTree, bytesMax: 8 * Mebibyte);

        Assert.Equal(RehearsalEnd.Complete, result.End);
        Assert.InRange(result.Cost.Release23Bytes, 30 * Mebibyte, long.MaxValue);
        Assert.Equal(30_000, _store.Now.KvCount);
    }

    [Fact]
    public void Single_keys_need_a_rehearsal_if_their_values_push_much_out_of_the_history()
    {
        _store.Put("app/a", new string('a', 300_000));
        _store.Put("app/b", new string('b', 300_000));
        TxnOperation[] deletes =
            [.. _store.Now.KvEntries("app/").Select(static entry => new TxnKvOperation(KvVerb.Delete, new() { Key = entry.Key }))];
        Assert.True(new TxnCommand(deletes).IsBoundedBySize(_store.Now));

        _store.Rule("app/");
        Assert.True(new TxnCommand(deletes[..1]).IsBoundedBySize(_store.Now));
        Assert.False(new TxnCommand(deletes).IsBoundedBySize(_store.Now));
    }

    [Fact]
    public void A_rehearsal_ends_at_its_memory()
    {
        _store.PutKeys(30_000);
        _store.Rule("app/", maxBytes: 1024 * Mebibyte);

        RehearsalResult result = _store.Rehearse(_deleteTree, bytesMax: 8 * Mebibyte);

        Assert.Equal(RehearsalEnd.OutOfMemory, result.End);
        Assert.InRange(result.Cost.Bytes, 6 * Mebibyte, 9 * Mebibyte);
    }

    [Fact]
    public void Checks_times_instances_end_at_the_steps_and_hold_no_list_for_each_instance()
    {
        _store.Node("n");
        for (int i = 0; i < 300; i++)
        {
            _store.Service("n", $"s{i}");
        }

        byte[] entry = Checks(1000, CheckStatus.Critical).Encode();

        Assert.Equal(RehearsalEnd.OutOfSteps, Rehearsal.Run(_store.Now, entry, long.MaxValue, stepsMax: 100_000).End);
        Assert.Equal(RehearsalEnd.Complete, Rehearsal.Run(_store.Now, entry, bytesMax: 8 * Mebibyte).End);
    }

    /// <summary>Release 2.4 takes four steps for each pair of a changed check and an instance, also if all are of one service.</summary>
    [Fact]
    public void The_limit_on_steps_also_protects_followers_that_repeat_the_work_for_each_instance()
    {
        _store.Node("n");
        for (int i = 0; i < 300; i++)
        {
            _store.Service("n", "web", id: $"web-{i}");
        }

        _store.Run(Checks(100, CheckStatus.Passing));
        byte[] entry = Checks(100, CheckStatus.Critical).Encode();

        Assert.Equal(RehearsalEnd.OutOfSteps, Rehearsal.Run(_store.Now, entry, long.MaxValue, stepsMax: 4 * 300 * 100).End);
    }

    /// <summary>Each session's end fails a check, which ends the next session. Recursion would overflow this thread's stack.</summary>
    [Fact]
    public void A_chain_of_sessions_ends_without_recursion()
    {
        const int Length = 1500;
        _store.Node("n");
        for (int i = 0; i < Length; i++)
        {
            string[] checks = i == 0 ? [] : [$"c{i - 1}"];
            var definition = new CheckDefinitionRecord { SessionName = $"s{i}" };
            _store.Apply(Checks(0) with { Checks = [new() { Node = "n", CheckId = $"c{i}", Type = "session", Definition = definition }] });
            _store.Apply(new SessionCommand(Destroy: false, new() { Id = SessionId(i), Name = $"s{i}", Node = "n", NodeChecks = checks }));
        }

        var thread = new Thread(() => _store.Destroy(SessionId(0)), maxStackSize: 256 * 1024);
        thread.Start();
        thread.Join();

        Assert.Empty(_store.Now.SessionList().Sessions);
        Assert.Equal(CheckStatus.Critical, _store.Now.Check("n", $"c{Length - 1}")!.Status);
        Assert.InRange(_store.Store.LastRelease23Bytes, 1L << 40, long.MaxValue);
    }

    [Theory]
    [InlineData(SessionBehavior.Release, false)]
    [InlineData(SessionBehavior.Delete, false)]
    [InlineData(SessionBehavior.Delete, true)]
    public void The_reserve_for_locks_covers_the_end_of_their_session(string behavior, bool hasHistory)
    {
        _store.Node("n");
        _store.Session(SessionId(1), "n", behavior, lockDelay: TimeSpan.FromSeconds(15));
        _store.PutKeys(20_000, SessionId(1));
        if (hasHistory)
        {
            _store.Rule("app/", maxBytes: 1024 * Mebibyte);
        }

        var end = new DeregisterCommand("n", string.Empty, string.Empty);
        Assert.InRange(_store.Rehearse(end).Cost.Bytes, Mebibyte, _store.Now.ReservedBytes);
        Assert.Equal(_store.Now.ReservedBytes, HistoryStore.Load(HistoryStore.Save(_store.Now)).ReservedBytes);

        _store.Apply(end);
        Assert.Equal(0, _store.Now.ReservedBytes);
    }

    [Fact]
    public void Checks_count_with_the_tags_that_a_snapshot_repeats_and_share_them_after_a_restore()
    {
        _store.Node("n");
        _store.Service("n", "web", like: new ServiceRecord { Node = "n", Id = "web", Service = "web", Tags = [new string('t', 100_000)] });

        Assert.InRange(_store.Rehearse(Checks(100, service: "web")).EnlargementBytes, 10_000_000, 20_000_000);

        _store.Apply(Checks(100, service: "web"));
        StateSnapshot restored = HistoryStore.Load(HistoryStore.Save(_store.Now));
        Assert.Same(restored.Check("n", "c0")!.ServiceTags, restored.Check("n", "c99")!.ServiceTags);
        Assert.Equal(_store.Now.ReservedBytes, restored.ReservedBytes);
    }

    [Fact]
    public void Versions_share_their_key_rule_and_stamp_after_a_restore()
    {
        _store.Rule("app/");
        _store.Write("app/a", "1");
        _store.Write("app/b", "1");

        StateSnapshot restored = HistoryStore.Load(HistoryStore.Save(_store.Now));

        KvVersionRecord first = restored.KvVersions("app/a").Single();
        KvVersionRecord second = restored.KvVersions("app/b").Single();
        Assert.Same(restored.KvGet("app/a").Entry!.Key, first.Key);
        Assert.Same(first.Rule, second.Rule);
        Assert.Same(first.Stamp, second.Stamp);
    }

    [Fact]
    public void A_node_counts_with_each_copy_that_a_snapshot_has_of_it()
    {
        _store.Node("n");
        _store.Apply(Checks(1000));
        var larger = new RegisterCommand { Node = TestStore.NodeOf("n", meta: StringMap.Of(("large", new string('m', 100_000)))) };

        Assert.InRange(_store.Rehearse(larger).EnlargementBytes, 20_000_000, 30_000_000);

        _store.Apply(larger);
        _store.Deregister("n");
        Assert.Equal(0, _store.Now.ReservedBytes);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(300, true)]
    public void Only_a_longer_result_of_a_check_counts_as_growth(int outputLength, bool isGrowth)
    {
        _store.Node("n");
        _store.Apply(Checks(1));
        RegisterCommand result = Checks(1) with { Checks = [Checks(1).Checks[0] with { Output = new string('o', outputLength) }] };

        Assert.Equal(isGrowth, _store.Rehearse(result).EnlargementBytes > 0);
    }
}
