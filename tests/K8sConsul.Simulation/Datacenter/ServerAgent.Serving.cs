using K8sConsul.Clustering.Locks;
using K8sConsul.Clustering.Serving;
using K8sConsul.Raft;
using K8sConsul.Simulation.Bugs;
using K8sConsul.State.Commands;
using K8sConsul.State.Transactions;

namespace K8sConsul.Simulation.Datacenter;

/// <summary>Requests, which the real <see cref="ServingRule"/> and <see cref="LockAdmission"/> decide.</summary>
internal sealed partial class ServerAgent
{
    private static readonly TimeSpan _holdTimeout = TimeSpan.FromSeconds(7);

    private readonly LockAdmission _locks = new();
    private readonly Signal _attemptEnded = new();

    /// <summary>Nothing here falls behind or is quarantined, and no simulated read is stale.</summary>
    private ServerCondition Condition
    {
        get
        {
            RaftNode node = Host.Node!;
            bool holdsLease = Host.HoldsLease(out LogIndex committed);
            return new ServerCondition(Host.IsLeader, !node.Leader.IsNone, node.Term, StateOrigin.Log, StateFault.None)
            {
                HoldsLease = holdsLease,
                Committed = committed,
                Applied = Host.Applied.Last.Index,
            };
        }
    }

    /// <summary>Does the work here or at the leader, and waits for a leader as long as <c>rpc_hold_timeout</c>.</summary>
    /// <returns>Null if it failed.</returns>
    public Task<T?> ServeAsync<T>(Need need, Func<ServerAgent, Task<T?>> workAsync)
        where T : class => ServeAsync(new Demand(need) { MayForward = true }, workAsync);

    /// <returns>Null unless this server leads and has applied the command, or has found that it cannot acquire its lock.</returns>
    public Task<CommandResult?> ApplyAsync(StateCommand command) =>
        LockAttempt.AllOf(command) is { } attempts ? AttemptAsync(command, attempts) : ProposeAsync(command);

    private async Task<T?> ServeAsync<T>(Demand demand, Func<ServerAgent, Task<T?>> workAsync)
        where T : class
    {
        TimeSpan end = Process.Now + _holdTimeout;
        Term? confirmedIn = null;
        do
        {
            ServerCondition condition = Condition;
            bool trustsItself = Network.Bug == Bug.TrustOwnLeadership && demand.NeedsLeader;
            Verdict verdict = ServingRule.Decide(condition, demand, trustsItself ? condition.Term : confirmedIn);
            T? result = null;
            switch (verdict)
            {
                case Verdict.Serve:
                    result = await workAsync(this);
                    break;
                case Verdict.Forward when Network.Machines.Find(other => other.NodeId == Host.Node!.Leader.Value) is { } leader:
                    result = await Network.CallAsync<ServerAgent, T>(
                        this, leader.Ip, _holdTimeout, server => server.ServeAsync(demand with { MayForward = false }, workAsync));
                    break;
                case Verdict.AwaitApplied or Verdict.AwaitReadIndex when await ConfirmAsync(verdict, condition, demand.Need):
                    confirmedIn = condition.Term;
                    continue;
                default:
                    break;
            }

            if (result is not null || !demand.MayForward)
            {
                return result;
            }

            await Process.SleepAsync(_tick);
        }
        while (Process.Now < end);
        return null;
    }

    private async Task<bool> ConfirmAsync(Verdict wait, ServerCondition condition, Need need)
    {
        LogIndex? index = condition.Committed;
        if (wait == Verdict.AwaitReadIndex)
        {
            ReadMode mode = need == Need.ConsistentRead ? ReadMode.Quorum : ReadMode.Lease;
            index = await Process.WhenAsync<LogIndex?>(done => Host.RequestReadIndex(mode, done));
        }

        return index is { } known && await Process.WhenAsync<bool>(done => Host.WaitApplied(known, done));
    }

    private Task<CommandResult?> ProposeAsync(StateCommand command) =>
        Process.WhenAsync<CommandResult?>(done => Host.Propose(command, result => done(result.Result)));

    private async Task<CommandResult?> AttemptAsync(StateCommand command, List<LockAttempt> attempts)
    {
        LockVerdict verdict;
        while ((verdict = DecideLock(attempts)) == LockVerdict.Wait)
        {
            Network.Coverage.Hit("attempt at a lock waits for another");
            _locks.NoteWaiting(attempts);
            await Process.WaitAsync(_attemptEnded);
        }

        if (verdict != LockVerdict.Propose)
        {
            Network.Coverage.Hit("attempt at a lock refused: " + verdict);
            return CommandResult.Lost;
        }

        _locks.Begin(attempts);
        CommandResult? result = await ProposeAsync(command);
        _locks.End(attempts);
        _attemptEnded.Set();
        return result;
    }

    private LockVerdict DecideLock(List<LockAttempt> attempts) => (_locks.Decide(attempts, Host.State, Process.Now), Network.Bug) switch
    {
        (LockVerdict.Fails or LockVerdict.Wait, Bug.ProposeEveryLockAttempt) => LockVerdict.Propose,
        (LockVerdict.Wait, Bug.OverlapLockAttempts) => LockVerdict.Propose,
        var (verdict, _) => verdict,
    };

    private void AddLockDelays(CommandResult result)
    {
        foreach (LockDelay delay in result.LockDelays)
        {
            _locks.Delays.Add(delay, Process.Now);
        }
    }
}
