using K8sConsul.Api;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Server.Writes;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Transactions;

namespace K8sConsul.Server.Tests.Writes;

/// <summary>The log holds its proposals until the test applies them, so each order of requests and commits can be arranged.</summary>
public sealed class LockGateTests : ICommandLog
{
    private const string Key = "locks/leader";
    private const string Holder = "11111111-0000-4000-8000-000000000000";
    private const string Contender = "22222222-0000-4000-8000-000000000000";

    private static readonly TimeSpan _delay = TimeSpan.FromSeconds(15);

    private readonly StateStore _store = new();
    private readonly FakeTimeProvider _time = new();
    private readonly Queue<(StateCommand Command, TaskCompletionSource<ApplyOutcome> Done)> _proposed = new();
    private readonly LockGate _gate;
    private readonly ICommandLog _log;
    private Action _catchUp = static () => { };
    private ulong _index;

    public LockGateTests()
    {
        _gate = new LockGate(_store, CatchUpAsync, _time);

        // The leader's commands are not withheld after their rehearsal, so only the gate decides.
        _log = new TestWritePath(_store, this) { Locks = _gate }.Build().LogFor(WriteOrigin.Leader);
        Apply(new RegisterCommand { Node = new NodeRecord { Node = "holder", Address = "10.0.0.1" } });
        Apply(new RegisterCommand { Node = new NodeRecord { Node = "contender", Address = "10.0.0.2" } });
        Apply(new SessionCommand(Destroy: false, new SessionRecord { Id = Holder, Node = "holder", LockDelay = _delay }));
        Apply(new SessionCommand(Destroy: false, new SessionRecord { Id = Contender, Node = "contender" }));
    }

    private static SessionCommand EndOfHolder => new(Destroy: true, new SessionRecord { Id = Holder, Node = "holder" });

    private string? Owner => _store.Current.KvGet(Key).Entry?.Session;

    [Fact]
    public async Task An_attempt_is_not_proposed_behind_the_end_of_the_holder()
    {
        Apply(Acquire(Holder));
        Task<CommandResult> end = SendAsync(EndOfHolder);

        Assert.False((await SendAsync(Acquire(Contender))).Succeeded);
        Commit();
        await end;
        _time.Advance(_delay - TimeSpan.FromMilliseconds(1));
        Assert.False((await SendAsync(Acquire(Contender))).Succeeded);
        Assert.Empty(_proposed);

        _time.Advance(TimeSpan.FromMilliseconds(1));
        Task<CommandResult> late = SendAsync(Acquire(Contender));
        Commit();
        Assert.True((await late).Succeeded);
    }

    [Fact]
    public async Task An_attempt_at_a_free_key_waits_for_that_of_another_session()
    {
        Task<CommandResult> first = SendAsync(Acquire(Holder));
        Task<CommandResult> end = SendAsync(EndOfHolder);
        Task<CommandResult> second = SendAsync(Acquire(Contender));
        Assert.Equal(2, _proposed.Count);

        Commit();

        await end;
        Assert.Equal((true, false), ((await first).Succeeded, (await second).Succeeded));
    }

    [Fact]
    public async Task A_failed_proposal_leaves_the_key_to_others()
    {
        Task<CommandResult> first = SendAsync(Acquire(Holder));
        _proposed.Dequeue().Done.SetException(ConsensusException.Of(ConsensusFailure.Overloaded));
        await Assert.ThrowsAsync<ConsensusException>(() => first);

        Task<CommandResult> second = SendAsync(Acquire(Contender));
        Commit();

        Assert.True((await second).Succeeded);
    }

    [Fact]
    public async Task The_wait_for_another_session_ends()
    {
        Task<CommandResult> first = SendAsync(Acquire(Holder));
        Task<CommandResult> second = SendAsync(Acquire(Contender));

        _time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(429, (await Assert.ThrowsAsync<ApiRefusedException>(() => second)).Status);
        Assert.False(first.IsCompleted);
    }

    [Fact]
    public async Task Writes_of_the_holder_share_a_commit()
    {
        Task<CommandResult[]> writes = Task.WhenAll(SendAsync(Acquire(Holder)), SendAsync(Acquire(Holder)));
        Assert.Equal(2, _proposed.Count);

        Commit();

        Assert.All(await writes, static result => Assert.True(result.Succeeded));
    }

    [Fact]
    public async Task A_release_that_only_a_follower_has_shown_counts()
    {
        Apply(Acquire(Holder));
        _catchUp = () => Apply(Acquire(Holder) with { Verb = KvVerb.Unlock });

        Task<CommandResult> attempt = SendAsync(Acquire(Contender));
        Commit();

        Assert.True((await attempt).Succeeded);
    }

    [Fact]
    public async Task A_refusal_has_the_errors_that_applying_would_give()
    {
        Apply(Acquire(Holder));
        KvCommand stranger = Acquire("33333333-0000-4000-8000-000000000000");
        var transaction = new TxnCommand([Operation(KvVerb.Lock, Key, Contender), Operation(KvVerb.Get, "missing")]);

        Assert.StartsWith("invalid session", (await SendAsync(stranger)).Refused, StringComparison.Ordinal);
        Assert.Equal(_store.DryRun(transaction).Errors, (await SendAsync(transaction)).Errors);
    }

    [Theory]
    [InlineData(KvVerb.Unlock, Key)]
    [InlineData(KvVerb.Delete, Key)]
    [InlineData(KvVerb.DeleteTree, "locks/")]
    public async Task A_transaction_can_hand_a_key_over(string verb, string name)
    {
        Apply(Acquire(Holder));

        Task<CommandResult> handover = SendAsync(new TxnCommand([Operation(verb, name, Holder), Operation(KvVerb.Lock, Key, Contender)]));
        Commit();

        Assert.Empty((await handover).Errors);
        Assert.Equal(Contender, Owner);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_conditional_delete_frees_a_key_only_with_its_index(bool hasIndex)
    {
        ulong index = Apply(Acquire(Holder)).Index;
        var delete = new TxnKvOperation(KvVerb.DeleteCas, new KvRecord { Key = Key, ModifyIndex = hasIndex ? index : 0 });

        Task<CommandResult> attempt = SendAsync(new TxnCommand([delete, Operation(KvVerb.Lock, Key, Contender)]));

        Assert.Equal(hasIndex ? 1 : 0, _proposed.Count);
        Commit();
        Assert.Equal(hasIndex, (await attempt).Succeeded);
    }

    [Fact]
    public void A_session_cannot_pass_another_that_waits()
    {
        _ = SendAsync(Acquire(Holder));
        _ = SendAsync(Acquire(Contender));
        _ = SendAsync(Acquire(Holder));

        Assert.Single(_proposed);
    }

    [Fact]
    public async Task An_unknown_session_delays_nobody_and_gets_its_error_whatever_its_value()
    {
        var entry = new KvRecord { Key = Key, Session = "33333333-0000-4000-8000-000000000000", Value = new byte[500_000] };

        Assert.StartsWith("invalid session", (await SendAsync(new KvCommand(KvVerb.Lock, entry))).Refused, StringComparison.Ordinal);
        Assert.Empty(_proposed);
    }

    [Fact]
    public async Task A_transaction_cannot_end_the_holder_and_take_its_key_at_once()
    {
        Apply(Acquire(Holder));
        var removal = new TxnNodeOperation(CatalogVerb.Delete, new NodeRecord { Node = "holder" });

        CommandResult result = await SendAsync(new TxnCommand([removal, Operation(KvVerb.Lock, Key, Contender)]));

        Assert.Equal([new TxnError(1, $"failed to lock key \"{Key}\", lock is already held")], result.Errors);
        Assert.Equal(Holder, Owner);
    }

    [Fact]
    public async Task A_transaction_is_told_of_the_delay()
    {
        Apply(Acquire(Holder));
        Apply(EndOfHolder);

        CommandResult result = await SendAsync(new TxnCommand([Operation(KvVerb.Set, "other"), Operation(KvVerb.Lock, Key, Contender)]));

        Assert.Equal([new TxnError(1, $"failed to lock key \"{Key}\" due to lock delay")], result.Errors);
    }

    ValueTask<ApplyOutcome> ICommandLog.ApplyAsync(StateCommand command)
    {
        var done = new TaskCompletionSource<ApplyOutcome>();
        _proposed.Enqueue((command, done));
        return new(done.Task);
    }

    private static KvCommand Acquire(string session) => new(KvVerb.Lock, new KvRecord { Key = Key, Session = session });

    private static TxnKvOperation Operation(string verb, string key, string session = "") =>
        new(verb, new KvRecord { Key = key, Session = session });

    private async Task<CommandResult> SendAsync(StateCommand command) => (await _log.ApplyAsync(command).InTimeAsync()).Result;

    private ValueTask CatchUpAsync(CancellationToken cancellationToken)
    {
        _catchUp();
        return ValueTask.CompletedTask;
    }

    /// <summary>Applies all proposals as one batch, and then answers them.</summary>
    private void Commit()
    {
        var batch = _proposed.Select(proposal => (proposal.Done, Outcome: Apply(proposal.Command))).ToList();
        _proposed.Clear();
        batch.ForEach(static proposal => proposal.Done.SetResult(proposal.Outcome));
    }

    private ApplyOutcome Apply(StateCommand command)
    {
        CommandResult result = _store.Apply(++_index, command);
        foreach (LockDelay delay in result.LockDelays)
        {
            _gate.AddDelay(delay);
        }

        _store.Publish();
        return new ApplyOutcome(_index, result);
    }
}
