using System.Runtime.CompilerServices;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Clustering.Serving;
using K8sConsul.Outcomes;
using K8sConsul.Raft;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Telemetry;

namespace K8sConsul.Server.Dispatch;

/// <summary>Asks <see cref="ServingRule"/> whether this server may use its state, and carries out the waits that the rule orders.</summary>
public sealed class ConsistencyGate(
    RaftHost raft, TokenAuthorizers authorizers, ServerApiOptions options, TimeProvider time, Func<double> random, RpcMetrics metrics)
{
    private static readonly Demand _currentState = new(Need.DefaultRead);

    /// <summary>Counts whether reads get a fresh state in time. The time without a leader is left out.</summary>
    public Job Reads { get; init; } = JobBoard.Unread().Job(JobKinds.Read);

    /// <inheritdoc cref="ServingRule.MayUseState"/>
    public bool MayUseState(Demand demand) => ServingRule.MayUseState(raft.Fault, demand);

    /// <summary>Waits until the rule says to serve, forward or refuse. A wait that fails, as without a leader, is a refusal.</summary>
    public async ValueTask<Verdict> TryEnterAsync(Demand demand, CancellationToken cancellationToken)
    {
        try
        {
            return await EnterAsync(demand, hold: null, cancellationToken).ConfigureAwait(false);
        }
        catch (ConsensusException)
        {
            return Verdict.Refuse;
        }
    }

    /// <summary>Waits as a read in default mode does. It is for code that reads the local state outside an API request.</summary>
    /// <returns>False when there is no leader, or this server cannot catch up with it.</returns>
    public async ValueTask<bool> TryBecomeFreshAsync(CancellationToken cancellationToken) =>
        await TryEnterAsync(_currentState, cancellationToken).ConfigureAwait(false) == Verdict.Serve;

    /// <summary>The same within a handler that finds the state too old. <see cref="OperationRunner"/> handles the exception.</summary>
    /// <exception cref="ConsensusException">There is no leader, or this server cannot catch up with it.</exception>
    public async ValueTask BecomeFreshAsync(CancellationToken cancellationToken)
    {
        if (await EnterAsync(_currentState, hold: null, cancellationToken).ConfigureAwait(false) != Verdict.Serve)
        {
            throw ConsensusException.Of(ConsensusFailure.Behind);
        }
    }

    /// <summary>Resolves the token of a request to this server's agent endpoints, as <see cref="ResolveAsync"/> does.</summary>
    /// <exception cref="ApiRefusedException">500: this server is quarantined, or loads a snapshot.</exception>
    public ValueTask<Authorizer?> FindAuthorizerAsync(string token, CancellationToken cancellationToken)
    {
        if (!MayUseState(new Demand(Need.AnyServer)))
        {
            throw raft.Fault == StateFault.Quarantined
                ? ApiRefusedException.Failed("this server is quarantined, because its data differs from that of most servers")
                : TokenAuthorizers.Unloaded;
        }

        return ResolveAsync(token, cancellationToken);
    }

    /// <summary>Catches up with the leader before it takes a token for unknown, because a new token may not have arrived yet.</summary>
    /// <returns>Null when there is no such token.</returns>
    internal async ValueTask<Authorizer?> ResolveAsync(string token, CancellationToken cancellationToken) =>
        authorizers.FindCurrent(token)
        ?? (token.Length > 0 && await TryBecomeFreshAsync(cancellationToken).ConfigureAwait(false) ? authorizers.FindCurrent(token) : null)
        ?? await authorizers.FindAtPrimaryAsync(token, cancellationToken).ConfigureAwait(false);

    internal LeaderHold NewHold() => new(options.RpcHoldTimeout, time, random);

    /// <summary>Waits until the rule says to serve, forward or refuse. Most requests need not wait, and allocate nothing here.</summary>
    /// <param name="hold">The time that is left of <c>rpc_hold_timeout</c>; null if the request has not waited yet.</param>
    /// <exception cref="ConsensusException">No leader was found in time, or Raft cannot take the read.</exception>
    internal ValueTask<Verdict> EnterAsync(Demand demand, LeaderHold? hold, CancellationToken cancellationToken)
    {
        Verdict verdict = ServingRule.Decide(raft.Condition, demand, confirmedIn: null);
        if (verdict is not (Verdict.Serve or Verdict.Forward or Verdict.Refuse))
        {
            return WaitAsync(demand, hold, cancellationToken);
        }

        CountUnconfirmedRead(demand, verdict);
        return new ValueTask<Verdict>(verdict);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<Verdict> WaitAsync(Demand demand, LeaderHold? hold, CancellationToken cancellationToken)
    {
        Term? confirmedIn = null;
        while (true)
        {
            // Both are taken before the condition, so that no change is missed.
            Task changed = raft.NextViewAsync();
            CancellationToken outdated = raft.Outdated;
            ServerCondition condition = raft.Condition;
            Verdict verdict = ServingRule.Decide(condition, demand, confirmedIn);
            switch (verdict)
            {
                case Verdict.AwaitApplied:
                    await AwaitAppliedAsync(condition.Committed, cancellationToken).ConfigureAwait(false);
                    confirmedIn = condition.Term;
                    break;
                case Verdict.AwaitReadIndex:
                    hold ??= NewHold();
                    if (await TryAwaitReadIndexAsync(demand, outdated, cancellationToken).ConfigureAwait(false))
                    {
                        confirmedIn = condition.Term;
                    }
                    else if (!outdated.IsCancellationRequested)
                    {
                        await hold.WaitAsync(changed, cancellationToken).ConfigureAwait(false);
                    }

                    break;
                case Verdict.AwaitChange:
                    hold ??= NewHold();
                    await hold.WaitAsync(changed, cancellationToken).ConfigureAwait(false);
                    break;
                default:
                    if (confirmedIn is null)
                    {
                        CountUnconfirmedRead(demand, verdict);
                    }

                    return verdict;
            }
        }
    }

    /// <summary>A read that the lease lets through at once is counted, but not timed.</summary>
    private void CountUnconfirmedRead(Demand demand, Verdict verdict)
    {
        if (verdict == Verdict.Serve && demand.Need == Need.DefaultRead)
        {
            Reads.Succeeded();
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask AwaitAppliedAsync(LogIndex index, CancellationToken cancellationToken)
    {
        using JobWork read = Reads.BeginRequest(isTimed: true, cancellationToken);
        await raft.WaitAppliedAsync(index.Value, cancellationToken).ConfigureAwait(false);
        read.Succeeded();
    }

    /// <returns>False if an election is in progress, or if this server may never apply the read index.</returns>
    private async ValueTask<bool> TryAwaitReadIndexAsync(Demand demand, CancellationToken outdated, CancellationToken cancellationToken)
    {
        // A server that has forwarded a request to the leader waits for the election itself, so it gets the failure at once.
        bool waitsForElection = demand.MayForward || !demand.NeedsLeader;
        try
        {
            if (demand.NeedsLeader)
            {
                await raft.ConfirmLeadershipAsync(cancellationToken).ConfigureAwait(false);
            }
            else
            {
                using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, outdated);
                using JobWork read = Reads.BeginRequest(isTimed: true, cancellationToken);
                await PassReadBarrierAsync(demand.Need, wait.Token).ConfigureAwait(false);
                read.Succeeded();
            }

            return true;
        }
        catch (OperationCanceledException) when (outdated.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            return false;
        }
        catch (ConsensusException failure) when (failure.IsElection && waitsForElection)
        {
            return false;
        }
    }

    private async ValueTask PassReadBarrierAsync(Need need, CancellationToken cancellationToken)
    {
        if (need != Need.ConsistentRead)
        {
            await raft.ReadBarrierAsync(ReadMode.Lease, cancellationToken).ConfigureAwait(false);
            return;
        }

        long started = time.GetTimestamp();
        await raft.ReadBarrierAsync(ReadMode.Quorum, cancellationToken).ConfigureAwait(false);
        metrics.ConsistentRead.Since(started);
    }
}
