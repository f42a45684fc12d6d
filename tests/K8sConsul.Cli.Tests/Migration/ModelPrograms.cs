using K8sConsul.Cli.Commands.Migration;
using K8sConsul.Clustering.Switching;
using K8sConsul.Contracts.Model;
using K8sConsul.Server.Relaying;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;
using K8sConsul.State.Records;
using SeededRandom = K8sConsul.Gossip.SeededRandom;

namespace K8sConsul.Cli.Tests.Migration;

/// <summary>A rule that a test takes out, to show that the model finds its absence.</summary>
internal enum PlantedFault
{
    None,
    TrustsUnseenSessions,
    ForgetsClientsThatAreOff,
    DropsLockDelays,

    /// <summary>Goes on although there are losses, such as an unproven session with a long TTL that waits for the lock.</summary>
    IgnoresLosses,
}

/// <summary>
/// The part of <see cref="SwitchModel"/> with locks. A program on an old server's machine and one on each of two clients contend for one
/// lock. Machines move, move back and are switched off, which leaves sessions to expire. Commands decide with the real rules.
/// </summary>
/// <remarks>A program keeps a session for as long as it runs, and nobody moves back to the old servers during or after a switch.</remarks>
internal sealed class ModelPrograms
{
    private const string OldServer = "old";

    private static readonly TimeSpan _renewalInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _lockDelay = TimeSpan.FromSeconds(15);

    /// <summary>They lie on both sides of the TTL up to which an unproven session without a lock is a blocker.</summary>
    private static readonly string[] _ttls = ["10s", "15s", "20s", "30s", "60s"];

    private readonly SwitchModel _model;
    private readonly SeededRandom _random;
    private readonly PlantedFault _fault;
    private readonly ModelSide _theirs = new();
    private readonly ModelSide _ours = new();
    private readonly Machine[] _machines = [new(OldServer), new("a"), new("b")];
    private SessionSightings _sightings = new();
    private TimeSpan _now;
    private int _sessions;

    /// <summary>Until when the lock must stay free, whichever side has it.</summary>
    private TimeSpan _delayEnd;

    public ModelPrograms(SwitchModel model, SeededRandom random, PlantedFault fault)
    {
        _model = model;
        _random = random;
        _fault = fault;
        foreach (Machine machine in _machines)
        {
            string node = machine.Name;
            var registration = new RegisterCommand
            {
                Node = new NodeRecord { Node = node, Address = "10.0.0.1" },
                Service = node == OldServer ? new ServiceRecord { Node = node, Id = "consul", Service = "consul" } : null,
                Checks = [new CheckRecord { Node = node, CheckId = CheckRecord.SerfHealthId, Status = "passing" }],
            };
            _theirs.Apply(registration, _now);
        }
    }

    public bool HasHadTwoHolders { get; private set; }

    public bool HasSkippedDelay { get; private set; }

    /// <summary>Commits of a hold in which a session had expired.</summary>
    public int CommitsWithExpiry { get; private set; }

    /// <summary>Holds that were cancelled for a direct write.</summary>
    public int Cancellations { get; private set; }

    /// <summary>Whether TTLs vary and holders write their key. Abandoned sessions then last longer, so fewer switches succeed.</summary>
    public bool IsVaried { get; init; }

    private ModelSide InUse => _model.Stage.UsesSource ? _theirs : _ours;

    /// <summary>A new leader has seen no renewal.</summary>
    public void ChangeLeader() => _sightings = new SessionSightings();

    public void TakeStep(TimeSpan now)
    {
        AdvanceTo(now);
        Machine machine = _machines[_random.Next(_machines.Length)];
        switch (_random.Next(200))
        {
            case < 5:
                machine.Stop();
                break;
            case < 15 when !machine.IsOn:
                // Nobody starts a program at an old server again. A client that was off starts whichever agent it has.
                machine.HasMoved |= machine.Name == OldServer;
                machine.IsOn = true;
                break;
            case < 25 when machine is { IsOn: true, HasMoved: false, Name: not OldServer }:
                machine.Restart(hasMoved: true);
                break;
            case 25 when machine.HasMoved && _model.Stage.Mode == MigrationMode.Relaying:
                machine.Restart(hasMoved: false);
                break;
            default:
                Contend(machine);
                break;
        }

        // A program at the old servers asks for its session at once, and nothing can hold that up.
        Array.ForEach(Array.FindAll(_machines, one => one is { HasMoved: false, Session: null }), Contend);
        HasHadTwoHolders |= _machines.Count(one => SideOf(one).Holder == one.Session) > 1;
    }

    /// <returns>Null if the command refuses.</returns>
    public Command? Rehearse(bool isBack)
    {
        StateArchive start = InUse.Save();
        return IsReady(start, isBack) ? new Command(isBack, start) : null;
    }

    /// <returns>False if the command gives up.</returns>
    public bool TrySave(Command command)
    {
        command.Saved = InUse.Save();
        Dictionary<string, TimeSpan> delays = command.IsBack
            ? _ours.Delays.RemainingAt(_now)
            : LockDelays.Candidates(command.Start, command.Saved).Where(key => _theirs.Delays.IsDelayed(key.Key, _now)).ToDictionary();
        (command.Copy, command.Ended) = LockDelays.Carry(command.Saved, _fault == PlantedFault.DropsLockDelays ? [] : delays);
        return IsReady(command.Saved, command.IsBack);
    }

    public void Restore(Command command) => (command.IsBack ? _theirs : _ours).Restore(command.Copy);

    /// <summary>Compares the source again, and ends the sessions of the copy that have ended there.</summary>
    /// <returns>False if the command gives up.</returns>
    public bool TryPrepareCommit(Command command)
    {
        Inventory after = InUse.Save().ToInventory();
        if (Expiries.OtherWrites(command.Saved.ToInventory(), after, DateTimeOffset.UnixEpoch).Any())
        {
            Cancellations++;
            return false;
        }

        List<string> expired =
            [.. SessionFacts.AllOf(command.Saved).Select(session => session.Id).Where(id => !after.Contains(new(ItemId.Session, id)))];
        CommitsWithExpiry += expired.Count > 0 ? 1 : 0;
        foreach (string session in command.Ended.Concat(expired))
        {
            (command.IsBack ? _theirs : _ours).Destroy(session, _now);
        }

        return true;
    }

    private void AdvanceTo(TimeSpan now)
    {
        while (_now + _renewalInterval <= now)
        {
            _now += _renewalInterval;
            Array.ForEach(_machines, Renew);
            Expire(_theirs);
            if (_model.Stage.Mode == MigrationMode.Own)
            {
                Expire(_ours);
            }
            else
            {
                _ours.RestartTimers();
            }
        }
    }

    private bool IsReady(StateArchive state, bool isBack)
    {
        var relay = new MigrationStatus(isBack ? "own" : "relaying", 1, 0, [], RemainingClients: [], UnpreparedServers: []);

        // Gossip may know nothing of a machine that is off.
        IEnumerable<AgentMember> members = _machines.Where(machine => machine.IsOn || _random.Next(2) == 0).Select(MemberOf);
        MigrationFacts facts = new MigrationFacts { Relay = relay, SessionAges = _sightings.AgesAt(_now) }.With(state, members);
        facts = _fault switch
        {
            PlantedFault.TrustsUnseenSessions => facts with { Sessions = [] },
            PlantedFault.ForgetsClientsThatAreOff => facts with { Nodes = [.. facts.Nodes.Where(node => node.Presence == Presence.Alive)] },
            _ => facts,
        };
        return Readiness.Judge(isBack ? MigrationStep.Return : MigrationStep.Switch, facts, new MigrationChoices())
            .All(finding => finding.Severity == Severity.Note
                || (finding.Severity, _fault) is (Severity.Loss, PlantedFault.IgnoresLosses));
    }

    private static AgentMember MemberOf(Machine machine) => machine.Name == OldServer
        ? Members.Of(OldServer, "alive server")
        : Members.Of(machine.Name, (machine.IsOn ? "alive" : "failed") + (machine.HasMoved ? " ours" : string.Empty));

    private ModelSide SideOf(Machine machine) => machine.HasMoved ? InUse : _theirs;

    private void Contend(Machine machine)
    {
        if (!machine.IsOn || (machine.HasMoved && !_model.AdmitsWrite()))
        {
            return;
        }

        ModelSide side = SideOf(machine);
        if (machine.Session is null)
        {
            machine.Session = ItemId.UuidOf($"{_sessions++}");
            string behavior = _random.Next(2) == 0 ? SessionBehavior.Release : SessionBehavior.Delete;
            string ttl = IsVaried ? _ttls[_random.Next(_ttls.Length)] : "15s";
            var session = new SessionRecord { Id = machine.Session, Node = machine.Name, Ttl = ttl, LockDelay = _lockDelay };
            side.Apply(new SessionCommand(Destroy: false, session with { Behavior = behavior }), _now);
            Renew(machine);
        }
        else if (side.Holder.Length == 0 && side.TryAcquire(machine.Session, _now))
        {
            HasSkippedDelay |= _now < _delayEnd;
        }
        else if (IsVaried && side.Holder == machine.Session && _random.Next(20) == 0)
        {
            // A plain write keeps the holder, and resets the lock index.
            side.Apply(new KvCommand(KvVerb.Set, new KvRecord { Key = ModelSide.LockKey }), _now);
        }
    }

    private void Renew(Machine machine)
    {
        if (machine.Session is not { } session || !SideOf(machine).Has(session))
        {
            machine.Session = null;
            return;
        }

        SideOf(machine).Renew(session, _now);
        if (machine.HasMoved && _model.Stage.UsesSource)
        {
            _sightings.Note(session, _now);
        }
        else if (machine.HasMoved && _model.Stage.Mode == MigrationMode.Returning && _theirs.Has(session))
        {
            _theirs.Renew(session, _now);
        }
    }

    private void Expire(ModelSide side)
    {
        foreach (string session in side.FindExpired(_now))
        {
            if (side.Destroy(session, _now) && side == InUse)
            {
                _delayEnd = _now + _lockDelay;
            }
        }
    }

    /// <summary>What one run of <c>consul migrate switch</c> remembers.</summary>
    internal sealed record Command(bool IsBack, StateArchive Start)
    {
        public StateArchive Saved { get; set; } = Start;

        public StateArchive Copy { get; set; } = Start;

        public List<string> Ended { get; set; } = [];
    }

    /// <summary>An agent and its program. On the old server's machine, only the program stops and moves.</summary>
    private sealed class Machine(string name)
    {
        public string Name => name;

        public bool IsOn { get; set; } = true;

        public bool HasMoved { get; set; }

        public string? Session { get; set; }

        public void Stop()
        {
            IsOn = false;
            Session = null;
        }

        public void Restart(bool hasMoved)
        {
            IsOn = true;
            HasMoved = hasMoved;
            Session = null;
        }
    }
}
