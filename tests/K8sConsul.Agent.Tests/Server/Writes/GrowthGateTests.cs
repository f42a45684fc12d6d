using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Server.Writes;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Writes;

/// <summary>What a server takes while its data fills its share of the memory.</summary>
public sealed class GrowthGateTests
{
    private static readonly Dictionary<string, (StateCommand Command, bool IsRefused)> _cases = new(StringComparer.Ordinal)
    {
        ["a new key"] = (Kv(KvVerb.Set, "new", 1), true),
        ["a longer value"] = (Kv(KvVerb.Cas, "key", 101), true),
        ["a value of the same length"] = (Kv(KvVerb.Set, "key", 100), false),
        ["a lock on a key"] = (Kv(KvVerb.Lock, "key", 200), false),
        ["a lock with a large value"] = (Kv(KvVerb.Lock, "key", 100_000), true),
        ["a release"] = (Kv(KvVerb.Unlock, "key", 200), false),
        ["a delete"] = (Kv(KvVerb.DeleteTree, "k", 0), false),
        ["a new node"] = (Register("other", "web", "alive"), true),
        ["a new service"] = (Register("node", "db", "alive"), true),
        ["a new check"] = (Register("node", "web", "ready"), true),
        ["a check's result"] = (Register("node", "web", "alive"), false),
        ["a check's long result"] = (Register("node", "web", "alive", port: 80, outputLength: 100_000), false),
        ["a service that becomes large"] = (Register("node", "web", "alive", addressLength: 100_000), true),
        ["a deregistration"] = (new DeregisterCommand("node", "web", ""), false),
        ["a transaction that adds"] = (Txn(Kv(KvVerb.Delete, "key", 0), Kv(KvVerb.Set, "new", 1)), true),
        ["a transaction that deletes"] = (Txn(Kv(KvVerb.Get, "key", 0), Kv(KvVerb.Delete, "key", 0)), false),
        ["a session"] = (new SessionCommand(Destroy: false, new SessionRecord { Id = Uuid.Create(), Node = "node" }), false),
        ["the end of a session"] = (new SessionCommand(Destroy: true, new SessionRecord { Id = Uuid.Create(), Node = "" }), false),
        ["a lock that keeps the value"] = (Kv(KvVerb.Lock, "key", 100), false),
        ["a transaction that locks"] = (Txn(Kv(KvVerb.Lock, "key", 200)), false),
        ["a token"] = (Token(authMethod: ""), true),
        ["a login"] = (Token(authMethod: "pods"), false),
    };

    private readonly StoreLog _store = new();
    private readonly FakeHeap _heap = new(100_000_000);
    private readonly GrowthGate _gate;
    private int _admitted;

    public GrowthGateTests()
    {
        _store.Apply(Kv(KvVerb.Set, "key", 100));
        _store.Apply(Register("node", "web", "alive"));
        _heap.Set(liveBytes: 74_000_000);
        _gate = new GrowthGate(_store.Store, new MemoryBudget(_heap, new ManualTime()).Data);
    }

    public static TheoryData<string> Cases => [.. _cases.Keys];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Only_growth_is_refused_and_never_that_of_the_leaders_own_work(string name)
    {
        (StateCommand command, bool isRefused) = _cases[name];

        await AdmitAsync(command, WriteOrigin.Leader);
        Exception? failure = await Record.ExceptionAsync(() => AdmitAsync(command));

        Assert.Equal(isRefused ? 503 : null, failure is null ? (int?)null : Assert.IsType<ApiRefusedException>(failure).Status);
        Assert.Equal(isRefused ? 1 : 2, _admitted);
    }

    [Theory]
    [InlineData("a session", true)]
    [InlineData("a login", true)]
    [InlineData("a lock on a key", true)]
    [InlineData("a release", true)]
    [InlineData("a transaction that locks", true)]
    [InlineData("a lock that keeps the value", false)]
    [InlineData("the end of a session", false)]
    [InlineData("a check's result", false)]
    [InlineData("a deregistration", false)]
    [InlineData("a delete", false)]
    public async Task Essential_growth_is_refused_only_near_the_limit_of_the_heap(string name, bool isRefused)
    {
        StateCommand command = _cases[name].Command;
        _heap.Set(liveBytes: 76_000_000);
        await AdmitAsync(command);

        _heap.Set(liveBytes: 77_000_000);
        await AdmitAsync(command, WriteOrigin.Leader);
        Exception? failure = await Record.ExceptionAsync(() => AdmitAsync(command));

        Assert.Equal(isRefused ? 503 : null, failure is null ? (int?)null : Assert.IsType<ApiRefusedException>(failure).Status);
        Assert.Equal(isRefused ? 2 : 3, _admitted);
    }

    [Fact]
    public async Task Garbage_does_not_refuse_a_session()
    {
        _heap.Set(liveBytes: 60_000_000, garbageBytes: 30_000_000);

        await AdmitAsync(_cases["a session"].Command);

        Assert.Equal((1, 1), (_admitted, _heap.FullCollections));
    }

    [Fact]
    public async Task Values_are_not_replaced_while_the_old_ones_fill_the_memory()
    {
        _heap.Set(liveBytes: 80_000_000);

        var refused = await Assert.ThrowsAsync<ApiRefusedException>(() => AdmitAsync(Kv(KvVerb.Set, "key", 100)));
        await AdmitAsync(Kv(KvVerb.Delete, "key", 0));
        await AdmitAsync(Kv(KvVerb.Unlock, "key", 0));

        Assert.Equal((429, 2), (refused.Status, _admitted));
    }

    [Fact]
    public async Task With_history_a_replacement_adds_data_and_the_refusal_says_what_frees_it()
    {
        var rule = new KvRetentionRecord { Prefix = string.Empty, Versions = 10, MaxBytes = 1_000_000 };
        _store.Apply(new KvRetentionCommand(rule, IsDeletion: false));
        _store.Apply(Kv(KvVerb.Set, "key", 99));

        var refused = await Assert.ThrowsAsync<ApiRefusedException>(() => AdmitAsync(Kv(KvVerb.Set, "key", 98)));
        StateCommand[] accepted =
        [
            Kv(KvVerb.Set, "key", 99), Kv(KvVerb.Delete, "key", 0), new KvPurgeCommand("key", IsPrefix: false, Stamp: null),
            new KvRetentionCommand(rule with { Versions = 1 }, IsDeletion: false), new KvRetentionCommand(rule, IsDeletion: true),
        ];
        foreach (StateCommand command in accepted)
        {
            await AdmitAsync(command);
        }

        Assert.Equal((503, accepted.Length), (refused.Status, _admitted));
        Assert.Contains("purge the history of keys", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(10, false)]
    [InlineData(2000, true)]
    public async Task The_refusal_names_the_tombstones_if_they_take_much(int keyLength, bool areNamed)
    {
        foreach (string verb in (string[])[KvVerb.Set, KvVerb.Delete])
        {
            _store.Apply(Txn([.. Enumerable.Range(0, 1000).Select(number => Kv(verb, $"jobs/{number}/".PadRight(keyLength, 'x'), 0))]));
        }

        var refused = await Assert.ThrowsAsync<ApiRefusedException>(() => AdmitAsync(Kv(KvVerb.Set, "new", 1)));

        Assert.Equal(areNamed, refused.Message.Contains("the tombstones of 1000 deleted keys", StringComparison.Ordinal));
    }

    private static KvCommand Kv(string verb, string key, int bytes) => new(verb, new KvRecord { Key = key, Value = new byte[bytes] });

    private static TxnCommand Txn(params KvCommand[] steps) => new([.. steps.Select(step => new TxnKvOperation(step.Verb, step.Entry))]);

    private static AclSetCommand Token(string authMethod) =>
        new(new TokenRecord { AccessorId = Uuid.Create(), SecretId = Uuid.Create(), AuthMethod = authMethod });

    private static RegisterCommand Register(
        string node, string service, string check, int port = 0, int addressLength = 0, int outputLength = 0) => new()
    {
        Node = new NodeRecord { Node = node, Address = "10.0.0.1" },
        Service = new ServiceRecord { Node = node, Id = service, Service = service, Port = port, Address = new string('a', addressLength) },
        Checks = [new CheckRecord { Node = node, CheckId = check, ServiceId = service, Output = new string('o', outputLength) }],
    };

    private async Task AdmitAsync(StateCommand command, WriteOrigin origin = WriteOrigin.Request)
    {
        await _gate.AdmitAsync(command, new RehearsedWrite { Entry = command.Encode() }, origin).InTimeAsync();
        _admitted++;
    }
}
