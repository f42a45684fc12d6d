using System.Threading.Channels;
using K8sConsul.Outcomes;
using K8sConsul.Raft;
using K8sConsul.Server.Telemetry;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.Storage;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Consensus;

/// <summary>
/// The shell around <see cref="RaftLoop"/>: one task owns the core and delivers what arrives on one channel; saves run in
/// the storage, applying runs on a task of its own, and both report back through the same channel.
/// </summary>
/// <remarks>
/// Any thread may call any public member. A failed disk or a broken invariant ends the loop: see <see cref="Completed"/>.
/// </remarks>
public sealed partial class RaftHost : ICommandLog, IRaftShell, IAsyncDisposable
{
    private readonly RaftHostOptions _options;
    private readonly RaftStorage _storage;
    private readonly IRaftTransport _transport;
    private readonly StateStore _store;
    private readonly TimeProvider _time;
    private readonly ILogger<RaftHost> _logger;
    private readonly RaftMetrics _metrics;
    private readonly StateMachineMetrics _stateMachineMetrics;
    private readonly Channel<RaftInput> _inputs;
    private readonly CancellationTokenSource _stopping = new();
    private readonly RaftLoop _core;
    private readonly Lock _gate = new();
    private readonly TaskTracker _background = new(keepFailures: false);
    private readonly ChangeSignal _viewChanged = new();

    private Task _loop = Task.CompletedTask;
    private Task _applier = Task.CompletedTask;
    private Task _snapshots = Task.CompletedTask;
    private volatile ConsensusView _view;

    /// <summary>The loop takes nothing more: it was stopped, or the disk or an invariant has failed.</summary>
    private volatile bool _hasEnded;

    /// <summary>Why the loop has ended, if the storage failed. It is set before <see cref="_hasEnded"/>.</summary>
    private volatile StorageException? _storageFailure;
    private ulong _lastIndex;

    public RaftHost(
        RaftHostOptions options,
        RaftStorage storage,
        StateStore store,
        IRaftTransport transport,
        TimeProvider time,
        ILogger<RaftHost> logger,
        ServerMetrics metrics)
    {
        _options = options;
        _schedule = new SnapshotSchedule(options);
        _storage = storage;
        _store = store;
        _transport = transport;
        _time = time;
        _logger = logger;
        _metrics = metrics.Raft;
        _stateMachineMetrics = metrics.StateMachine;
        metrics.Registry.Gauge("raft.applied_index", () => AppliedIndex);
        metrics.Registry.Gauge("raft.last_index", () => Volatile.Read(ref _lastIndex));
        History = new LogHistory(options.Self, storage);
        _view = ConsensusView.Initial;
        _core = new RaftLoop(this, (long)((Int128)options.Tick.Ticks * time.TimestampFrequency / TimeSpan.TicksPerSecond));
        _inputs = Channel.CreateBounded<RaftInput>(new BoundedChannelOptions(options.InputsMax) { SingleReader = true });
        _applyWork = Channel.CreateUnbounded<ApplyWork>(new UnboundedChannelOptions { SingleReader = true, SingleWriter = true });
    }

    /// <summary>The cluster that the log belongs to. A message must be admitted there before it is delivered.</summary>
    public LogHistory History { get; }

    /// <summary>What the loop last published: role, leader, term and why. Never waits.</summary>
    public ConsensusView View => _view;

    /// <summary>Whether a read may use the state once that holds <paramref name="index"/>; see <see cref="RaftLoop.HoldsLease"/>.</summary>
    public bool HoldsLease(out ulong index)
    {
        bool holds = _core.HoldsLease(_applied.Last.Term, out LogIndex committed);
        index = committed.Value;
        return holds;
    }

    /// <summary>Where this server stands, for the leader's autopilot.</summary>
    /// <exception cref="ConsensusException">Too much is waiting, or the loop has ended.</exception>
    public async Task<ServerStats> StatsAsync()
    {
        RaftStats now = await CallAsync(static node => node.Stats()).ConfigureAwait(false);
        ReadFreshness freshness = Freshness;
        return new ServerStats(freshness.HasBeenCurrent ? freshness.LastContact : null, now.LastEntry);
    }

    /// <summary>Judges the saves of the log. The others commit without a slow follower, so nothing else would show it.</summary>
    public Job Saves { get; init; } = JobBoard.Unread().Job(JobKinds.RaftLog);

    /// <summary>Called by the loop with each change, before <see cref="View"/> shows it.</summary>
    public Action<StateChange>? OnStateChange { get; set; }

    /// <summary>Completes when <see cref="View"/> changes next, or the state becomes ready or outdated.</summary>
    public Task NextViewAsync() => _viewChanged.Next;

    /// <summary>Role changes in order, for the leader's duties. One reader.</summary>
    public ChannelReader<ConsensusView> Changes => _changes.Reader;

    /// <summary>Ends when the host was stopped, and fails with the reason when the peer had to stop itself.</summary>
    public Task Completed => _loop;

    private readonly Channel<ConsensusView> _changes = Channel.CreateUnbounded<ConsensusView>();

    /// <summary>Loads the last snapshot into the state, and begins to take part.</summary>
    public void Start()
    {
        RaftInitialState initial = _storage.InitialState();
        if (initial.Snapshot is { } snapshot)
        {
            LoadSnapshot(snapshot);
        }

        MakeNode(initial);
        _storedCommit = Node.CommitIndex.Value;
        _started = _time.GetTimestamp();
        _metrics.Began();
        Task scheduleChanged = _snapshotScheduleChanged.Next;
        _applier = Task.Run(ApplyLoopAsync);
        _loop = Task.Run(RunLoopAsync);
        _snapshots = Task.Run(() => SnapshotLoopAsync(scheduleChanged));
    }

    /// <summary>Delivers a message from a peer; dropped when too much is waiting.</summary>
    public void Deliver(RaftMessage message) => _inputs.Writer.TryWrite(RaftInput.Message(message));

    /// <summary>A connection on which a peer's messages came has ended, or gossip doubts the peer; see <see cref="RaftNode.ConnectionLost"/>.</summary>
    public void ConnectionLost(ServerId peer) => _inputs.Writer.TryWrite(RaftInput.ConnectionLost(peer));

    /// <summary>Proposes a command and waits until it is committed and applied here.</summary>
    /// <exception cref="ConsensusException">See <see cref="ConsensusFailure"/>.</exception>
    public ValueTask<ApplyOutcome> ApplyAsync(StateCommand command) => ApplyAsync(command, command.Encode());

    /// <summary>The same for a caller that has encoded the command already.</summary>
    internal ValueTask<ApplyOutcome> ApplyAsync(StateCommand command, byte[] entry)
    {
        _metrics.Apply.Increment();
        return Spans.AreWanted ? ApplyTracedAsync(command, entry) : ProposeAsync(PendingProposal.Of(entry));
    }

    /// <summary>Waits until everything proposed before is applied here. Leader only.</summary>
    /// <exception cref="ConsensusException">See <see cref="ConsensusFailure"/>.</exception>
    public async ValueTask BarrierAsync()
    {
        _metrics.Barrier.Increment();
        await ProposeAsync(PendingProposal.Barrier()).ConfigureAwait(false);
    }

    /// <summary>Calls the core within its loop and gives back what it said.</summary>
    /// <exception cref="ConsensusException">Too much is waiting, or the loop has ended.</exception>
    public Task<T> CallAsync<T>(Func<RaftNode, T> call)
    {
        PendingCall pending = PendingCall.Of(call, out Task<T> answer);
        if (!_inputs.Writer.TryWrite(RaftInput.Call(pending)))
        {
            pending.Fail(WhyNotTaken);
        }

        return answer;
    }

    public async ValueTask DisposeAsync()
    {
        _hasEnded = true;
        await _stopping.CancelAsync().ConfigureAwait(false);
        _inputs.Writer.TryComplete();
        await Task.WhenAll(
            _loop.ContinueWith(static _ => { }, TaskScheduler.Default),
            _snapshots,
            _applier.ContinueWith(static _ => { }, TaskScheduler.Default)).ConfigureAwait(false);

        await CoverCostlyEntriesAtStopAsync().ConfigureAwait(false);

        // Some of what is under way waits for the disk, on a full one for ever: closing the log ends that.
        await _storage.Log.DisposeAsync().ConfigureAwait(false);
        await _background.WhenAllAsync().ConfigureAwait(false);
        _changes.Writer.TryComplete();
        _incoming?.Dispose();
        await _storage.DisposeAsync().ConfigureAwait(false);
        _snapshotting.Dispose();
        _stopping.Dispose();
    }

    /// <summary>Owned by the loop.</summary>
    private RaftNode Node => _core.Node;

    private ConsensusFailure WhyNotTaken => _hasEnded ? ConsensusFailure.Stopping : ConsensusFailure.Overloaded;

    private ValueTask<ApplyOutcome> ProposeAsync(PendingProposal proposal)
    {
        if (!_inputs.Writer.TryWrite(RaftInput.Propose(proposal)))
        {
            proposal.Fail(WhyNotTaken, _storageFailure);
        }

        return proposal.Task;
    }

    void IRaftShell.Publish(Ready ready)
    {
        ConsensusView view = _view;
        foreach (StateChange change in ready.StateChanges)
        {
            bool hasLostQuorum = change.Reason.Kind == RoleReasonKind.QuorumLost;
            _metrics.Changed(change, hasLostQuorum);
            view = view with { Role = change.To, Term = change.Term.Value, Leader = change.Leader, Reason = change.Reason.ToString() };
            LogRole(change.From, change.To, change.Term.Value, change.Leader.ToString(), change.Reason.ToString());
            OnStateChange?.Invoke(change);
        }

        if (ready.Configuration is { } configuration)
        {
            view = view with { Configuration = configuration };
            _transport.Configure(configuration);
        }

        if (ReferenceEquals(view, _view))
        {
            return;
        }

        _view = view;
        _changes.Writer.TryWrite(view);
        _viewChanged.Set();
    }
}

/// <summary>What a server knows of the consensus at one moment.</summary>
public sealed record ConsensusView(RaftRole Role, ulong Term, ServerId Leader, RaftConfiguration Configuration, string Reason)
{
    public static readonly ConsensusView Initial = new(RaftRole.Follower, 0, ServerId.None, RaftConfiguration.Empty, "started");

    public bool IsLeader => Role == RaftRole.Leader;
}
