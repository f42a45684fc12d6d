using K8sConsul.Api;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reading;
using K8sConsul.State;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Tests.Support;

/// <summary>A log of one server without disk or loop: what is proposed is applied at once, as it would be read back.</summary>
internal sealed class StoreLog : ICommandLog
{
    private readonly Lock _gate = new();
    private readonly List<StateCommand> _applied = [];
    private ulong _index = 1;

    public StateStore Store { get; } = new();

    /// <summary>Runs between the caller's look at the state and the log taking its command.</summary>
    public Action<StateCommand>? Before { get; set; }

    /// <summary>Says which commands the log does not take, and why.</summary>
    public Func<StateCommand, ConsensusFailure?>? Refuse { get; set; }

    /// <summary>Holds commands up until it completes.</summary>
    public Task Gate { get; set; } = Task.CompletedTask;

    public int Waiting => _waiting;

    private int _waiting;

    public IReadOnlyList<StateCommand> Applied
    {
        get
        {
            lock (_gate)
            {
                return [.. _applied];
            }
        }
    }

    /// <summary>Reads as a leader does, on a clock that stands still.</summary>
    public StateReader NewReader() => new(
        Store,
        new ReadLimits(TimeSpan.FromSeconds(300), TimeSpan.FromSeconds(600)),
        new ManualTime(),
        static longest => longest,
        static () => new ReadFreshness(KnownLeader: true, TimeSpan.Zero),
        TestMetrics.New().Rpc);

    public async ValueTask<ApplyOutcome> ApplyAsync(StateCommand command)
    {
        Before?.Invoke(command);
        if (Refuse?.Invoke(command) is { } failure)
        {
            throw ConsensusException.Of(failure);
        }

        // A test may replace the gate as soon as it sees this command waiting.
        Task gate = Gate;
        Interlocked.Increment(ref _waiting);
        await gate;
        Interlocked.Decrement(ref _waiting);
        return Apply(command);
    }

    /// <summary>A restore of another state, at the next index.</summary>
    public void Replace(StateSnapshot state)
    {
        lock (_gate)
        {
            Store.Replace(state, ++_index);
        }
    }

    public ApplyOutcome Apply(StateCommand command)
    {
        lock (_gate)
        {
            CommandResult result = Store.Apply(++_index, StateCommand.Decode(command.Encode()));
            Store.Publish();
            _applied.Add(command);
            return new ApplyOutcome(_index, result);
        }
    }
}
