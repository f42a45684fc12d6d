using System.Text;
using K8sConsul.Raft;
using K8sConsul.Simulation.Bugs;
using K8sConsul.Simulation.Checking;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Simulation.World;

/// <summary>Serves the calls of clients from a <see cref="SimulatedHost"/>, and shows the checker all that the host does.</summary>
internal sealed class SimulatedServer : HostObserver
{
    public const string NodeName = "node";

    /// <summary>On average; then somebody has made room on a full disk.</summary>
    private const int RoomAfterTries = 20;

    private readonly IWorld _world;
    private readonly RaftRandom _random;
    private readonly Bug _bug;

    /// <summary>Terms of the entries that were appended in one life of the host, for the checker.</summary>
    private readonly Dictionary<ulong, Term> _terms = [];
    private int _termsLife;

    public SimulatedServer(IWorld world, ServerId id, HostOptions options, RaftRandom random)
    {
        _world = world;
        _random = random;
        _bug = options.Bug;
        Host = new SimulatedHost(world, id, options, new RaftRandom(random.NextUInt64()), this);
    }

    public SimulatedHost Host { get; }

    /// <summary>Whether clocks keep the bound that default reads rest on.</summary>
    public bool IsLeaseSafe { get; init; } = true;

    private ServerId Id => Host.Id;

    public static string PairOf(string key) => key + "'";

    public void Submit(Call call)
    {
        if (!call.IsRead)
        {
            Write(call);
        }
        else if (Host.IsPaused)
        {
            // The real host's readers do not wait for its loop, so this read sees the lease from before the pause.
            Host.Call(_ => Read(call), () => _world.Answer(call, CallOutcome.Refused));
        }
        else
        {
            Read(call);
        }
    }

    public override void OnRoleChanged(StateChange change)
    {
        if (change.To == RaftRole.Leader)
        {
            _world.Coverage.Hit("leader elected");
            _world.Checker.Leads(Id, change.Term, Host.Node!, Host.Log);
        }
        else if (change.From == RaftRole.Leader)
        {
            _world.Coverage.Hit(change.Reason.Kind switch
            {
                RoleReasonKind.QuorumLost => "leader stepped down: no quorum",
                RoleReasonKind.GaveWay => "leader stepped down: gave way",
                _ => "leader stepped down",
            });
        }
        else if (change is { From: RaftRole.PreCandidate, To: RaftRole.Follower })
        {
            _world.Coverage.Hit("pre-vote ended without an election");
        }
    }

    public override void OnSaving(Ready ready)
    {
        if (_termsLife != Host.Life)
        {
            _termsLife = Host.Life;
            _terms.Clear();
        }

        if (ready.Snapshot is { } snapshot)
        {
            _terms[snapshot.Last.Index.Value] = snapshot.Last.Term;
        }

        foreach (RaftEntry entry in ready.Entries.Span)
        {
            _world.Checker.Appended(Id, entry, TermBefore(entry.Index));
            _terms[entry.Index.Value] = entry.Term;
        }
    }

    public override void OnOutOfSpace() => Host.Disk.IsFull = _random.Next(RoomAfterTries) > 0;

    public override void OnApplied(RaftEntry entry, StateCommand? command, CommandResult? result) =>
        _world.Checker.Applied(Id, entry, command, result);

    public override void OnPublished() => _world.OnPublished(Host);

    public override void OnSnapshotTaken(SnapshotMeta snapshot)
    {
        if (_bug != Bug.SnapshotClaimsTooMuch)
        {
            _world.Checker.Snapshot(Id, snapshot);
        }
    }

    public override void OnSnapshotReceived(SnapshotMeta snapshot) => _world.Checker.Installed(Id, snapshot);

    private Term TermBefore(LogIndex index)
    {
        if (_terms.TryGetValue(index.Value - 1, out Term term))
        {
            return term;
        }

        LogIndex before = index.Previous;
        return before >= Host.Log.Start.Index && before <= Host.Log.Last.Index ? Host.Log.TermAt(before) : default;
    }

    private void Write(Call call)
    {
        Host.Propose(CommandOf(call), result => AnswerWrite(call, result));
        if (_bug == Bug.AcknowledgeBeforeCommit && call.Outcome == CallOutcome.Pending && Host.Node is { } node)
        {
            AnswerWrite(call, new HostResult(Failure: null, node.LastEntry.Index.Value));
        }
    }

    private void AnswerWrite(Call call, HostResult write)
    {
        if (write.IsApplied)
        {
            bool? succeeded = write.Result?.Refused is not null ? null : write.Result?.Succeeded ?? true;
            _world.Checker.Answered(Id, call, write.Index, succeeded);
            _world.Answer(call, succeeded == true ? CallOutcome.Succeeded : CallOutcome.Lost);
        }
        else if (write.IsUnknown)
        {
            _world.Coverage.Hit("proposal of unknown outcome");
            _world.Answer(call, CallOutcome.Unknown);
        }
        else
        {
            _world.Answer(call, CallOutcome.Refused);
        }
    }

    private void Read(Call call)
    {
        bool knowsLeader = !Host.Node!.Leader.IsNone;
        bool skipsLease = (_bug == Bug.ReadWithoutLease && Host.IsLeader) || (_bug == Bug.ReadFromFollowerUnasked && knowsLeader);
        switch (call.Kind)
        {
            case CallKind.ReadStale when knowsLeader:
                AnswerFromState(call, mustBeFresh: false);
                break;
            case CallKind.ReadStale:
                _world.Answer(call, CallOutcome.Refused);
                break;
            case CallKind.ReadDefault when Host.HoldsLease(out LogIndex committed):
                _world.Coverage.Hit("read under the lease, without asking");
                ReadAt(call, _bug == Bug.ReadUnderLeaseBeforeApplied ? default : committed);
                break;
            case CallKind.ReadDefault when skipsLease:
                AnswerFromState(call, mustBeFresh: true);
                break;
            default:
                Host.RequestReadIndex(call.Kind == CallKind.ReadDefault ? ReadMode.Lease : ReadMode.Quorum, at => OnReadIndex(call, at));
                break;
        }
    }

    private void OnReadIndex(Call call, LogIndex? answer)
    {
        if (answer is { } index)
        {
            ReadAt(call, _bug == Bug.ReadBeforeApplied ? default : index);
        }
        else
        {
            _world.Answer(call, CallOutcome.Refused);
        }
    }

    private void ReadAt(Call call, LogIndex index)
    {
        if (Host.Applied.Last.Index < index)
        {
            _world.Coverage.Hit("read waits for its index");
        }

        Host.WaitApplied(index, isApplied =>
        {
            if (isApplied)
            {
                AnswerFromState(call, mustBeFresh: true);
            }
            else
            {
                _world.Answer(call, CallOutcome.Refused);
            }
        });
    }

    private void AnswerFromState(Call call, bool mustBeFresh)
    {
        StateSnapshot state = Host.State;
        _world.Checker.Read(Id, call, call.Key, state, mustBeFresh && (call.Kind != CallKind.ReadDefault || IsLeaseSafe));
        if (call.Kind == CallKind.ReadPair)
        {
            KeyVersion? first = call.Seen;
            _world.Checker.Read(Id, call, PairOf(call.Key), state, mustBeFresh);
            SimulationViolationException.Require(
                first?.Value == call.Seen?.Value,
                $"a transaction was seen in part: {call.Key} is {first?.Value}, {PairOf(call.Key)} is {call.Seen?.Value}");
            call.Seen = first;
        }

        _world.Answer(call, CallOutcome.Succeeded);
    }

    private static StateCommand CommandOf(Call call) => call.Kind switch
    {
        CallKind.Register => new RegisterCommand { Node = new NodeRecord { Node = NodeName, Address = "10.0.0.1" } },
        CallKind.Put => new KvCommand(KvVerb.Set, EntryOf(call, call.Key)),
        CallKind.CompareAndSet => new KvCommand(KvVerb.Cas, EntryOf(call, call.Key)),
        CallKind.Delete => new KvCommand(KvVerb.Delete, EntryOf(call, call.Key)),
        CallKind.DeleteIfUnchanged => new KvCommand(KvVerb.DeleteCas, EntryOf(call, call.Key)),
        CallKind.Acquire => new KvCommand(KvVerb.Lock, EntryOf(call, call.Key)),
        CallKind.Release => new KvCommand(KvVerb.Unlock, EntryOf(call, call.Key)),
        CallKind.PutPair => new TxnCommand(
            [new TxnKvOperation(KvVerb.Set, EntryOf(call, call.Key)), new TxnKvOperation(KvVerb.Set, EntryOf(call, PairOf(call.Key)))]),
        CallKind.SessionCreate => new SessionCommand(Destroy: false, new SessionRecord { Id = call.Session, Node = NodeName }),
        CallKind.SessionDestroy => new SessionCommand(Destroy: true, new SessionRecord { Id = call.Session, Node = NodeName }),
        _ => throw new System.Diagnostics.UnreachableException(),
    };

    private static KvRecord EntryOf(Call call, string key) =>
        new() { Key = key, Value = Encoding.UTF8.GetBytes(call.Value), ModifyIndex = call.ExpectedIndex, Session = call.Session };
}
