using K8sConsul.Raft;
using K8sConsul.Simulation.Checking;
using K8sConsul.Storage;

namespace K8sConsul.Simulation.World;

/// <summary>Inputs, the timer and the rounds. An input is handled before its method returns, unless the host is paused.</summary>
internal sealed partial class SimulatedHost
{
    private const long NoTimer = long.MaxValue;

    private readonly Queue<object> _inputs = new();
    private readonly Queue<Action<RaftNode>> _reports = new();
    private bool _isInRound;

    /// <summary>When the loop wants its next round, by the world's clock.</summary>
    private long _wakeAt;

    /// <summary>When the earliest timer event fires. Events cannot be withdrawn, so one that is too early schedules the next.</summary>
    private long _timerAt;
    private Action _timer = null!;
    private Job _round = null!;
    private Job _flush = null!;
    private Job _apply = null!;
    private Job _snapshotIo = null!;

    public long PausedUntil { get; private set; }

    public bool IsPaused => PausedUntil > _world.Now;

    long IRaftShell.Now => _world.Now * _options.ClockRatePercent / 100;

    /// <summary>The process stands still, and its clock goes on. Its inputs wait.</summary>
    public void Pause(long until)
    {
        PausedUntil = Math.Max(PausedUntil, until);
        _round.Begin(PausedUntil - _world.Now);
    }

    /// <summary>A message from a peer, which <see cref="Admit"/> has admitted. A host that is down ignores it.</summary>
    public void Deliver(RaftMessage message) => Take(message);

    /// <summary>A peer's connection has ended, or gossip doubts the peer.</summary>
    public void ConnectionLost(ServerId peer) => Call(loop => loop.Node.ConnectionLost(peer));

    /// <summary>Runs <paramref name="call"/> within a round, or else <paramref name="aborted"/> if the host is down by then.</summary>
    public void Call(Action<RaftLoop> call, Action? aborted = null) => Take(new HostCall(call, aborted));

    void IRaftShell.DeliverInputs()
    {
        while (_inputs.TryDequeue(out object? input))
        {
            switch (input)
            {
                case RaftMessage message:
                    Receive(message);
                    break;
                case HostProposal proposal:
                    _loop!.Propose(proposal);
                    break;
                case HostCall call:
                    call.Run(_loop!);
                    break;
                default:
                    throw new System.Diagnostics.UnreachableException();
            }
        }
    }

    void IRaftShell.DeliverReports()
    {
        while (_reports.TryDequeue(out Action<RaftNode>? report))
        {
            report(_loop!.Node);
        }
    }

    void IRaftShell.OnTicksDelivered()
    {
        // The real host dates its state here, which no simulated reader asks for.
    }

    void IRaftShell.Send(IReadOnlyList<RaftMessage> messages)
    {
        for (int i = 0; i < messages.Count; i++)
        {
            _world.Send(messages[i], new SenderHistory(ClusterId, _log.Start));
        }
    }

    void IRaftShell.Publish(Ready ready)
    {
        for (int i = 0; i < ready.StateChanges.Count; i++)
        {
            _observer.OnRoleChanged(ready.StateChanges[i]);
        }

        if (ready.Transfer is { } transfer)
        {
            _world.Coverage.Hit(transfer.Failure is null ? "leadership handed over" : "handing over failed");
        }
    }

    /// <summary>All servers are correct and of one cluster, so an impossible message shows a bug in its sender or its receiver.</summary>
    private void Receive(RaftMessage message)
    {
        if (_loop!.Receive(message) is { } rejection)
        {
            throw new SimulationViolationException($"{Id} rejects {message.GetType().Name} from {message.From}: {rejection.Detail}");
        }
    }

    private void Take(object input)
    {
        _inputs.Enqueue(input);
        if (!IsUp)
        {
            AbortInputs();
        }
        else if (!IsPaused && !_isInRound)
        {
            RunRounds(work: null);
        }
    }

    private void AbortInputs()
    {
        while (_inputs.TryDequeue(out object? input))
        {
            (input as HostProposal)?.Done(new HostResult(ProposalFailure.NotLeader));
            (input as HostCall)?.Aborted?.Invoke();
        }
    }

    /// <summary>Any access to the disk may find that it is off or damaged. Then the host stops, as the real one does.</summary>
    private void RunRounds(Action? work)
    {
        _isInRound = true;
        try
        {
            work?.Invoke();
            do
            {
                _loop!.RunRound();
                SetTimer(_loop.PlanWakeUp(needsEveryTick: false));
            }
            while (_inputs.Count > 0);
            _isInRound = false;
        }
        catch (StorageException failure)
        {
            Die(failure);
        }
    }

    private void SetTimer(long localTime)
    {
        int rate = _options.ClockRatePercent;
        _wakeAt = ((localTime * 100) + rate - 1) / rate;
        ScheduleTimer();
    }

    private void ScheduleTimer()
    {
        if (_wakeAt < _timerAt)
        {
            _timerAt = Math.Max(_wakeAt, _world.Now);
            _world.Schedule(_timerAt - _world.Now, _timer);
        }
    }

    private void OnTimer(int life)
    {
        if (life != Life || _world.Now < _timerAt)
        {
            return;
        }

        _timerAt = NoTimer;
        if (_world.Now < _wakeAt)
        {
            ScheduleTimer();
        }
        else if (!IsPaused)
        {
            RunRounds(work: null);
        }
    }

    private void MakeJobs()
    {
        int life = Life;
        _timerAt = NoTimer;
        _timer = () => OnTimer(life);
        _round = new Job(this, work: null);
        _flush = new Job(this, Flush);
        _apply = new Job(this, ApplyNext);
        _snapshotIo = new Job(this, TransferNextChunk);
    }

    private sealed record HostCall(Action<RaftLoop> Run, Action? Aborted);

    /// <summary>Stands for a thread of one run of the host: it does one piece of work at a time, and a round follows each.</summary>
    private sealed class Job
    {
        private readonly SimulatedHost _host;
        private readonly int _life;
        private readonly Action? _work;
        private readonly Action _end;

        public Job(SimulatedHost host, Action? work)
        {
            _host = host;
            _life = host.Life;
            _work = work;
            _end = End;
        }

        public bool IsUnderWay { get; private set; }

        /// <summary>Does nothing while the job is under way.</summary>
        public void Begin(long delay)
        {
            if (!IsUnderWay)
            {
                IsUnderWay = true;
                _host._world.Schedule(delay, _end);
            }
        }

        private void End()
        {
            if (_life != _host.Life)
            {
                return;
            }

            IsUnderWay = false;
            if (_host.IsPaused)
            {
                Begin(_host.PausedUntil - _host._world.Now);
            }
            else
            {
                _host.RunRounds(_work);
            }
        }
    }
}
