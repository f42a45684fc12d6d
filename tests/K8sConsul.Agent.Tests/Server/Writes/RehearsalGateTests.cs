using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Server.Writes;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Writes;

/// <summary>A server with a heap of 100 MB, whose data takes as much as it may.</summary>
public sealed class RehearsalGateTests
{
    private const int KeyCount = 20_000;

    private static readonly KvCommand _deleteTree = new(KvVerb.DeleteTree, new KvRecord { Key = "app/" });

    private readonly StoreLog _store = new();
    private readonly FakeHeap _heap = new(100_000_000);
    private readonly ManualTime _time = new();
    private readonly ICommandLog _log;
    private readonly ICommandLog _leaderLog;
    private string? _olderServer;
    private int _barriers;

    /// <summary>Proposed, and applied by the next barrier.</summary>
    private StateCommand? _onItsWay;

    public RehearsalGateTests()
    {
        foreach (int[] numbers in Enumerable.Range(0, KeyCount).Chunk(128))
        {
            _store.Apply(new TxnCommand(
                [.. numbers.Select(static n => new TxnKvOperation(KvVerb.Set, new KvRecord { Key = $"app/{n}" }))]));
        }

        _heap.Set(liveBytes: 72_000_000);
        DataGauge data = new MemoryBudget(_heap, _time).Data;
        WritePath path = new TestWritePath(_store.Store, _store)
        {
            Rehearsals = new RehearsalGate(_store.Store, data, () => _olderServer, BarrierAsync, _time),
            Growth = new GrowthGate(_store.Store, data),
        }.Build();
        _log = path.LogFor(WriteOrigin.Request);
        _leaderLog = path.LogFor(WriteOrigin.Leader);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("s2")]
    public async Task A_full_server_deletes_a_tree(string? olderServer)
    {
        _olderServer = olderServer;

        await _log.ApplyAsync(_deleteTree).InTimeAsync();

        Assert.Equal(0, _store.Store.Current.KvCount);
    }

    [Fact]
    public async Task What_release_2_3_could_not_apply_waits_for_the_upgrade_of_all_servers()
    {
        KeepHistory(maxBytes: 1_000_000);
        _olderServer = "s2";

        ApiRefusedException refusal = await RefusalAsync(_deleteTree);
        Assert.Equal(503, refusal.Status);
        Assert.Contains("server s2 may run release 2.3", refusal.Message, StringComparison.Ordinal);

        _olderServer = null;
        await _log.ApplyAsync(_deleteTree).InTimeAsync();
        Assert.Equal(0, _store.Store.Current.KvCount);
    }

    [Fact]
    public async Task A_delete_whose_history_does_not_fit_is_refused_whole_unless_it_is_the_leaders_own_work()
    {
        KeepHistory(maxBytes: 1_000_000_000);

        Assert.Equal(503, (await RefusalAsync(_deleteTree)).Status);
        Assert.Equal(KeyCount, _store.Store.Current.KvCount);

        await _leaderLog.ApplyAsync(_deleteTree).InTimeAsync();
        Assert.Equal(0, _store.Store.Current.KvCount);
    }

    [Fact]
    public async Task Garbage_is_no_reason_to_refuse()
    {
        KeepHistory(maxBytes: 1_000_000_000);
        _heap.Set(liveBytes: 10_000_000, garbageBytes: 70_000_000);

        await _log.ApplyAsync(_deleteTree).InTimeAsync();

        Assert.Equal((1, 0), (_heap.FullCollections, _store.Store.Current.KvCount));
    }

    [Fact]
    public async Task What_cannot_be_read_again_gets_400_with_the_limit_also_as_the_leaders_own_work()
    {
        string[] checks = [.. Enumerable.Repeat("c", 66_000)];
        var session = new SessionCommand(Destroy: false, new SessionRecord { Id = Uuid.Create(), Node = "n", NodeChecks = checks });

        ApiRefusedException refusal = await RefusalAsync(session);

        Assert.Equal((400, "the write cannot be stored: 66000 elements exceed the limit of 65536"), (refusal.Status, refusal.Message));
        await Assert.ThrowsAsync<ApiRefusedException>(() => _leaderLog.ApplyAsync(session).InTimeAsync());
    }

    [Fact]
    public async Task A_command_that_depends_on_an_entry_on_its_way_is_checked_after_that_entry()
    {
        var service = new ServiceRecord { Node = "n", Id = "a\0b", Service = "a" };
        var command = new TxnCommand([new TxnServiceOperation(CatalogVerb.Set, service)]);
        int applied = _store.Applied.Count;
        Assert.Equal("Missing node registration", Assert.Single((await _log.ApplyAsync(command).InTimeAsync()).Result.Errors).What);
        Assert.Equal(applied, _store.Applied.Count);

        _onItsWay = new RegisterCommand { Node = new NodeRecord { Node = "n" } };
        Assert.Equal(400, (await RefusalAsync(command, changesNothing: false)).Status);
    }

    [Fact]
    public async Task Records_that_exist_cannot_grow_without_end()
    {
        _store.Apply(Node(metaLength: 1));
        _heap.Set(liveBytes: 78_000_000);

        await _log.ApplyAsync(Node(metaLength: 1000)).InTimeAsync();
        Assert.Equal(503, (await RefusalAsync(Node(metaLength: 50_000))).Status);

        _heap.Set(liveBytes: 80_000_000);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(503, (await RefusalAsync(Node(metaLength: 2000))).Status);
        await _log.ApplyAsync(Node(metaLength: 900)).InTimeAsync();

        static RegisterCommand Node(int metaLength) =>
            new() { Node = new NodeRecord { Node = "n", Meta = StringMap.Of(("m", new string('m', metaLength))) } };
    }

    [Fact]
    public async Task Large_commands_take_turns_and_delay_no_small_one()
    {
        var applying = new TaskCompletionSource();
        _store.Gate = applying.Task;
        Task first = _log.ApplyAsync(_deleteTree).AsTask();
        await Eventually.TrueAsync(() => _store.Waiting == 1, "the first is proposed");
        _store.Gate = Task.CompletedTask;

        Task<ApiRefusedException> second = RefusalAsync(_deleteTree, changesNothing: false);
        await _log.ApplyAsync(new DeregisterCommand("n", string.Empty, string.Empty)).InTimeAsync();
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(429, (await second).Status);

        // A turn begins with a barrier.
        Task third = _log.ApplyAsync(_deleteTree).AsTask();
        Assert.Equal(1, _barriers);
        applying.SetResult();
        await Task.WhenAll(first, third).InTimeAsync();
    }

    private ValueTask<ulong> BarrierAsync()
    {
        Interlocked.Increment(ref _barriers);
        StateCommand? command = Interlocked.Exchange(ref _onItsWay, null);
        return ValueTask.FromResult(command is null ? _store.Store.Current.AppliedIndex : _store.Apply(command).Index);
    }

    private void KeepHistory(int maxBytes) => _store.Apply(
        new KvRetentionCommand(new KvRetentionRecord { Prefix = "app/", Versions = 10, MaxBytes = maxBytes }, IsDeletion: false));

    private async Task<ApiRefusedException> RefusalAsync(StateCommand command, bool changesNothing = true)
    {
        int applied = _store.Applied.Count;
        ApiRefusedException refusal = await Assert.ThrowsAsync<ApiRefusedException>(() => _log.ApplyAsync(command).InTimeAsync());
        Assert.True(!changesNothing || applied == _store.Applied.Count);
        return refusal;
    }
}
