using K8sConsul.Clustering.Switching;
using K8sConsul.Gossip;
using K8sConsul.State;
using K8sConsul.State.Commands;

namespace K8sConsul.Cli.Tests.Migration;

/// <summary>
/// Three of our servers with the real <see cref="WriteHold"/> and the real stored stage, the data of both sides, writers, and commands that
/// switch back and forth. Each actor takes one step at a time in a seeded order, and a fault can come between any two steps.
/// </summary>
internal sealed class SwitchModel(ulong seed)
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(30);

    private readonly SeededRandom _random = new(seed);
    private readonly StateStore _store = new();
    private readonly WriteHold[] _servers = [new(), new(), new()];
    private readonly Queue<MigrationCommand> _proposed = new();
    private readonly List<Action> _steps = [];
    private readonly HashSet<int> _acknowledged = [];
    private HashSet<int> _ours = [];
    private HashSet<int> _theirs = [];
    private int _leader;
    private int _writes;
    private ulong _term = 1;
    private TimeSpan _now;

    public bool HasFaults { get; init; }

    /// <summary>A planted bug: a leader acknowledges whatever the source has acknowledged.</summary>
    public bool SkipsConfirmation { get; init; }

    public bool HasLostWrite { get; private set; }

    public int RefusedWrites { get; private set; }

    public int Switches { get; private set; }

    /// <summary>Null for a run without locks.</summary>
    public ModelPrograms? Programs { get; private set; }

    public MigrationStage Stage => _store.Current.Migration is { Number: > 0 } stored ? stored : new(0, MigrationMode.Relaying);

    private LeaderMoment Moment => new(Stage, _term, _now);

    private WriteHold Leader => _servers[_leader];

    public SwitchModel WithPrograms(PlantedFault fault = PlantedFault.None, bool isVaried = false)
    {
        Programs = new ModelPrograms(this, _random, fault) { IsVaried = isVaried };
        return this;
    }

    public SwitchModel Run(int steps)
    {
        for (int i = 0; i < steps; i++)
        {
            Action action = _random.Next(100) switch
            {
                < 15 => BeginWrite,
                < 20 => BeginSwitch,
                < 30 => Plan,
                < 45 => ApplyNext,
                < 47 when HasFaults => Elect,
                < 49 when HasFaults => () => _now += _random.Next(_timeout),
                < 52 when Programs is not null => () => _now += TimeSpan.FromSeconds(5),
                _ => TakeStep,
            };
            action();
            Programs?.TakeStep(_now);
            HasLostWrite |= !_acknowledged.IsSubsetOf(Stage.UsesSource ? _theirs : _ours);
        }

        return this;
    }

    /// <summary>Whether the leader alone admits writes again within the timeout, although no command or write ever goes on.</summary>
    public bool EndsHoldByItself()
    {
        _now += _timeout;
        do
        {
            ApplyNext();
            Plan();
        }
        while (_proposed.Count > 0);

        return Leader.TryAdmitWrite(Moment);
    }

    /// <summary>For a write that ends at once.</summary>
    public bool AdmitsWrite()
    {
        bool isAdmitted = Leader.TryAdmitWrite(Moment);
        if (isAdmitted)
        {
            Leader.End(Moment);
        }

        return isAdmitted;
    }

    private bool Fails() => HasFaults && _random.Next(20) == 0;

    /// <summary>Recent steps come first more often, so that some old ones outlast a whole switch.</summary>
    private void TakeStep()
    {
        if (_steps.Count > 0)
        {
            int chosen = _random.Next(8) == 0 ? _random.Next(_steps.Count) : _steps.Count - 1;
            Action step = _steps[chosen];
            _steps.RemoveAt(chosen);
            step();
        }
    }

    private void Plan()
    {
        if (_proposed.Count == 0 && Leader.Plan(Moment) is { } command)
        {
            _proposed.Enqueue(command);
        }
    }

    private void ApplyNext()
    {
        if (_proposed.TryDequeue(out MigrationCommand? command))
        {
            bool usedSource = Stage.UsesSource;
            _store.Apply(_store.Current.AppliedIndex + 1, StateCommand.Decode(command.Encode()));
            _store.Publish();
            Switches += usedSource == Stage.UsesSource ? 0 : 1;
        }
    }

    /// <summary>The leader crashes, or is cut off and goes on with its writes. Its successor may have some of its entries.</summary>
    private void Elect()
    {
        while (_random.Next(2) == 0)
        {
            ApplyNext();
        }

        _proposed.Clear();
        if (_random.Next(2) == 0)
        {
            _servers[_leader] = new WriteHold();
        }

        _leader = _random.Next(_servers.Length);
        _term++;
        Programs?.ChangeLeader();
    }

    private void BeginWrite()
    {
        WriteHold server = Leader;
        MigrationStage stage = Stage;
        int write = _writes++;
        if (server.TryAdmitWrite(Moment))
        {
            _steps.Add(Arrive);
        }

        // The leader of the side that has the data may crash before it stores the write, or before it responds.
        void Arrive()
        {
            bool isStored = !Fails() && (stage.UsesSource ? _theirs : _ours).Add(write);
            _steps.Add(() => Respond(isStored && !Fails()));
        }

        void Respond(bool hasSucceeded)
        {
            if (hasSucceeded && _servers.Contains(server) && (SkipsConfirmation || WriteHold.MayAcknowledge(stage, Stage)))
            {
                _acknowledged.Add(write);
            }
            else
            {
                RefusedWrites++;
            }

            server.End(Moment);
        }
    }

    private void BeginSwitch()
    {
        bool isBack = !Stage.UsesSource;
        if (Programs is null)
        {
            Hold(isBack, command: null);
        }
        else if (AdmitsWrite() && (!isBack || _random.Next(10) == 0) && Programs.Rehearse(isBack) is { } command)
        {
            // The way back is rare, so that the harm of a switch has time to show. A rehearsal takes time, in which sessions expire.
            ulong stage = Stage.Number;
            _now += _random.Next(_timeout);
            _steps.Add(() => Hold(isBack, command, isOutdated: stage != Stage.Number));
        }
    }

    private void Hold(bool isBack, ModelPrograms.Command? command, bool isOutdated = false)
    {
        if (!isOutdated && Leader.TryBegin(_timeout, Moment) is { } hold)
        {
            Then(hold, () => AwaitHold(hold, isBack, command));
        }
    }

    /// <summary>Schedules a command's next step, unless the command dies, or gives up because their leader has crashed.</summary>
    private void Then(ulong hold, Action step)
    {
        if (!Fails())
        {
            _steps.Add(Fails() ? () => Leader.Cancel(hold) : step);
        }
    }

    private void AwaitHold(ulong hold, bool isBack, ModelPrograms.Command? command)
    {
        if (Leader.IsInForce(hold, Moment))
        {
            if (command is not null && !Programs!.TrySave(command))
            {
                Leader.Cancel(hold);
                return;
            }

            HashSet<int> copy = [.. isBack ? _ours : _theirs];
            Then(hold, isBack ? () => RestoreTheirs(hold, copy, command) : () => RestoreOurs(hold, copy, command));
        }
        else if (!Leader.IsOver(hold, Moment))
        {
            _steps.Add(() => AwaitHold(hold, isBack, command));
        }
    }

    private void RestoreTheirs(ulong hold, HashSet<int> copy, ModelPrograms.Command? command)
    {
        if (Stage.Number == hold)
        {
            _theirs = copy;
            Programs?.Restore(command!);
            Then(hold, () => Commit(hold, command));
        }
    }

    /// <summary>The restore goes through the log, so it needs its leader. The command tries to commit even if it has failed.</summary>
    private void RestoreOurs(ulong hold, HashSet<int> copy, ModelPrograms.Command? command)
    {
        WriteHold server = Leader;
        ulong term = _term;
        if (!server.TryAdmitCopy(hold, Moment))
        {
            return;
        }

        _steps.Add(() =>
        {
            bool isComplete = term == _term && !Fails();
            _ours = isComplete ? copy : _ours;
            if (isComplete)
            {
                Programs?.Restore(command!);
            }

            server.EndCopy(hold, isComplete);
            Then(hold, () => Commit(hold, command));
        });
    }

    /// <summary>The thread that has decided may pause for any time before it proposes.</summary>
    private void Commit(ulong hold, ModelPrograms.Command? command)
    {
        if (command is not null && Leader.IsInForce(hold, Moment) && !Programs!.TryPrepareCommit(command))
        {
            Leader.Cancel(hold);
        }
        else if (Leader.Commit(hold, sourceIndex: 1, Moment) is { } change)
        {
            _steps.Add(() => _proposed.Enqueue(change));
        }
    }
}
