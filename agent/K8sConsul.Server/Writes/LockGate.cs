using K8sConsul.Api;
using K8sConsul.Clustering.Locks;
using K8sConsul.Go;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Transactions;
using K8sConsul.Timing;

namespace K8sConsul.Server.Writes;

/// <summary>Enforces lock delays. It lets pass only what <see cref="LockAdmission"/> admits.</summary>
/// <param name="becomeFresh">Waits until the state has every write that any caller may have seen.</param>
internal sealed class LockGate(StateStore store, Func<CancellationToken, ValueTask> becomeFresh, TimeProvider time)
{
    /// <summary>An attempt normally waits for one commit. After a long wait, it could get the lock for a caller that has left.</summary>
    private static readonly TimeSpan _turnTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly LockAdmission _admission = new();
    private readonly ChangeSignal _attemptEnded = new();
    private readonly long _started = time.GetTimestamp();

    private TimeSpan Now => time.GetElapsedTime(_started);

    /// <inheritdoc cref="LockDelayTable.Add"/>
    public void AddDelay(LockDelay delay)
    {
        lock (_gate)
        {
            _admission.Delays.Add(delay, Now);
        }
    }

    /// <summary>Whether a key is within its lock delay. Callers need it only to report errors in Consul's order.</summary>
    public bool IsDelayed(string key)
    {
        lock (_gate)
        {
            return _admission.Delays.IsDelayed(key, Now);
        }
    }

    /// <inheritdoc cref="LockDelayTable.RemainingAt"/>
    public Dictionary<string, TimeSpan> RunningDelays()
    {
        lock (_gate)
        {
            return _admission.Delays.RemainingAt(Now);
        }
    }

    /// <summary>Waits until no other attempt at the command's keys is on its way. A command that acquires no key passes at once.</summary>
    /// <exception cref="ApiRefusedException">429: the attempts of other sessions at the same key have not ended.</exception>
    public ValueTask<LockTurn> TakeTurnAsync(StateCommand command) =>
        LockAttempt.AllOf(command) is { } attempts ? AttemptAsync(command, attempts) : default;

    /// <summary>Only <see cref="LockTurn"/> calls this.</summary>
    public void End(List<LockAttempt> attempts)
    {
        lock (_gate)
        {
            _admission.End(attempts);
        }

        _attemptEnded.Set();
    }

    private async ValueTask<LockTurn> AttemptAsync(StateCommand command, List<LockAttempt> attempts)
    {
        TimeSpan deadline = Now + _turnTimeout;
        bool isFresh = false;
        while (true)
        {
            Task ended = _attemptEnded.Next;
            (LockVerdict verdict, StateSnapshot state, List<LockAttempt> obstructed) = DecideAndBegin(attempts);
            switch (verdict)
            {
                case LockVerdict.Propose:
                    return new LockTurn(this, attempts);
                case LockVerdict.Wait when Now >= deadline:
                    throw new ApiRefusedException(429, "Too many sessions are acquiring this key; nothing was changed, so try again");
                case LockVerdict.Wait:
                    await FirstTask.WaitAsync([ended], deadline - Now, time, CancellationToken.None).ConfigureAwait(false);
                    break;
                case LockVerdict.Fails when !isFresh:
                    // The caller may have seen the release at a follower. The log takes no cancellation token.
                    await becomeFresh(CancellationToken.None).ConfigureAwait(false);
                    isFresh = true;
                    break;
                case LockVerdict.Fails:
                    // The rehearsal gives the errors that applying would give, such as that of an unknown session.
                    CommandResult? refusal = RehearsalGate.FindRefusal(state, WithoutValues(command));
                    return Withheld(state, refusal ?? Failure(command, obstructed, ", lock is already held"));
                default:
                    return Withheld(state, Failure(command, obstructed, " due to lock delay"));
            }
        }
    }

    private (LockVerdict Verdict, StateSnapshot State, List<LockAttempt> Obstructed) DecideAndBegin(List<LockAttempt> attempts)
    {
        lock (_gate)
        {
            // The state is taken within the lock, so it has the result of each attempt that has ended.
            StateSnapshot state = store.Current;
            TimeSpan now = Now;
            LockVerdict verdict = _admission.Decide(attempts, state, now);
            if (verdict == LockVerdict.Propose)
            {
                _admission.Begin(attempts);
                return (verdict, state, []);
            }

            List<LockAttempt> obstructed = attempts.FindAll(attempt => _admission.Decide(attempt, state, now) == verdict);
            if (verdict == LockVerdict.Wait)
            {
                _admission.NoteWaiting(obstructed);
            }

            return (verdict, state, obstructed);
        }
    }

    private static LockTurn Withheld(StateSnapshot state, CommandResult result) =>
        new(new ApplyOutcome(state.AppliedIndex, result) { IsWithheld = true });

    /// <summary>No error depends on a value, and without the values a command is small enough for a rehearsal.</summary>
    private static StateCommand WithoutValues(StateCommand command) => command switch
    {
        KvCommand write => write with { Entry = write.Entry with { Value = [] } },
        TxnCommand transaction => transaction with { Operations = [.. transaction.Operations.Select(WithoutValue)] },
        _ => command,
    };

    private static TxnOperation WithoutValue(TxnOperation operation) =>
        operation is TxnKvOperation kv ? kv with { Entry = kv.Entry with { Value = [] } } : operation;

    /// <summary>A write of one key gets <c>false</c>, and a transaction gets Consul's error for each attempt.</summary>
    private static CommandResult Failure(StateCommand command, List<LockAttempt> attempts, string reason)
    {
        if (command is not TxnCommand)
        {
            return CommandResult.Lost;
        }

        return new CommandResult { Errors = attempts.ConvertAll(ErrorOf) };

        TxnError ErrorOf(LockAttempt attempt) => new(attempt.OpIndex, $"failed to lock key {GoText.Quote(attempt.Key)}{reason}");
    }
}
