using System.Text.Json;
using K8sConsul.Cli.Commands.Kv.History;
using K8sConsul.Contracts.Model;
using K8sConsul.State.Records;

namespace K8sConsul.Cli.Tests.KeyHistory;

public sealed class RollbackPlanTests
{
    [Fact]
    public void Every_write_checks_the_index_that_was_read_and_deletions_come_last()
    {
        KvPastEntry created = Changed("a");
        created.Exists = false;
        created.Value = null;
        KvPastEntry deleted = Changed("b");
        deleted.Current = null;
        KvPastEntry temporary = Changed("c");
        temporary.TTL = "1m0s";
        temporary.Flags = 3;
        KvPastEntry same = Changed("d");
        same.Changed = false;

        var plan = new RollbackPlan([Page(created, deleted), Page(temporary, same)]);

        string[] expected =
        [
            """{"KV":{"Verb":"cas","Key":"b","Value":"AA=="}}""",
            """{"KV":{"Verb":"cas","Key":"c","Value":"AA==","Flags":3,"Index":7,"TTL":"1m0s"}}""",
            """{"KV":{"Verb":"delete-cas","Key":"a","Index":7}}""",
        ];
        Assert.Equal($"[{string.Join(',', expected)}]", JsonOf(Assert.Single(plan.Writes.Transactions)));
        Assert.Equal(["b", "c", "a"], plan.Writes.Changes.Select(static change => change.Key));
    }

    [Theory]
    [InlineData(false, true, false, "does not have the state of \"b\"")]
    [InlineData(true, false, false, "does not reach back")]
    [InlineData(false, false, false, "of \"b\" at that index, and the history may have lost any number of further keys")]
    [InlineData(true, true, true, "a later change has written \"b\"")]
    public void One_doubtful_key_on_any_page_refuses_all(bool isKnown, bool isComplete, bool isSuperseded, string reason)
    {
        KvPastPage last = Page(Changed("b"));
        last.Complete = isComplete;
        last.Keys[0].Known = isKnown;
        last.Keys[0].Superseded = isSuperseded;

        var plan = new RollbackPlan([Page(Changed("a")), last]);

        Assert.True(plan.IsRefused);
        Assert.Contains(reason, plan.Obstacle, StringComparison.Ordinal);
        Assert.Empty(plan.Writes.Transactions);
    }

    [Fact]
    public void Locks_are_left_alone_also_if_an_older_server_does_not_mark_them()
    {
        KvPastEntry[] locks = [Changed("marked"), Changed("held"), Changed("free"), Changed("former")];
        locks[0].Lock = true;
        locks[1].Current!.Session = "session";
        locks[1].Known = false;
        locks[2].Current!.Flags = LockFlags.Mutex;
        locks[3].Flags = LockFlags.Semaphore;

        var plan = new RollbackPlan([Page([Changed("a"), .. locks])]);

        Assert.Equal("a", Assert.Single(plan.Writes.Changes).Key);
        Assert.Equal(["marked", "held", "free", "former"], plan.Locks);
    }

    [Fact]
    public void A_lock_on_a_key_that_stays_is_no_obstacle()
    {
        KvPastEntry locked = Changed("b");
        locked.Changed = false;
        locked.Current!.Session = "session";

        Assert.Single(new RollbackPlan([Page(Changed("a"), locked)]).Writes.Changes);
    }

    [Theory]
    [InlineData(0, 1, "")]
    [InlineData(128, 1, "128")]
    [InlineData(129, 1, "128 1")]
    [InlineData(5, 150_000, "2 2 1")]
    [InlineData(2, 500_000, "1 1")]
    public void Transactions_stay_within_the_limits_of_the_servers(int keys, int bytes, string sizes)
    {
        var plan = new RollbackPlan([Page([.. Enumerable.Range(0, keys).Select(key => Changed($"{key}", bytes))])]);

        Assert.Equal(sizes, string.Join(' ', plan.Writes.Transactions.Select(static transaction => transaction.Count)));
    }

    /// <summary>Grows a key byte by byte across the limit, with one operation and with two.</summary>
    [Fact]
    public void The_size_of_a_transaction_is_exact()
    {
        HashSet<(bool Fits, int Transactions)> seen = [];
        for (int length = 1; length < 250; length++)
        {
            KvPastEntry large = Changed(new string('k', length), bytes: 393_050);
            List<TxnOperation> alone = new RollbackPlan([Page(large)]).Writes.Transactions[0];
            IReadOnlyList<List<TxnOperation>> both = new RollbackPlan([Page(large, Changed("a"))]).Writes.Transactions;

            Assert.Equal(JsonOf(alone).Length <= KeyWrites.BytesMax, KeyWrites.FitsTransaction(alone[0]));
            Assert.Equal(JsonOf([.. both.SelectMany(static one => one)]).Length <= KeyWrites.BytesMax, both.Count == 1);
            seen.Add((KeyWrites.FitsTransaction(alone[0]), both.Count));
        }

        Assert.Equal(3, seen.Count);
    }

    [Fact]
    public void A_key_cannot_begin_a_line_of_the_difference()
    {
        var change = new KeyChange("a\n+b", Current: null, Value: []) { Flags = 2 };

        Assert.Equal("Create a\\n+b\nFlags: 0 before, 2 after.", change.Describe());
    }

    private static string JsonOf(List<TxnOperation> operations) =>
        JsonSerializer.Serialize(operations, ConsulJsonContext.Default.ListTxnOperation);

    private static KvPastPage Page(params KvPastEntry[] keys) => new() { Complete = true, Keys = [.. keys] };

    private static KvPastEntry Changed(string key, int bytes = 1) => new()
    {
        Key = key,
        Known = true,
        Exists = true,
        Changed = true,
        Value = new byte[bytes],
        Current = new KvPair { Key = key, ModifyIndex = 7 },
    };
}
