using K8sConsul.Raft;
using K8sConsul.Simulation.Bugs;
using K8sConsul.State;
using K8sConsul.Storage;

namespace K8sConsul.Simulation.World;

/// <summary>
/// The consensus of one server: the real <see cref="RaftLoop"/>, the real log and snapshots on a simulated disk, and the real state. Where
/// the real host has a thread, this one schedules an event. This part starts and stops it.
/// </summary>
internal sealed partial class SimulatedHost : IRaftShell
{
    private const string Directory = "/raft";
    private readonly IHostWorld _world;
    private readonly HostOptions _options;
    private readonly HostObserver _observer;
    private readonly RaftRandom _random;

    /// <summary>Null while the host is down.</summary>
    private RaftLoop? _loop;
    private RaftStorage? _storage;
    private WriteAheadLog _log = null!;
    private (EntryId Last, HardState HardState) _durable;

    public SimulatedHost(IHostWorld world, ServerId id, HostOptions options, RaftRandom random, HostObserver observer)
    {
        _world = world;
        _options = options;
        _random = random;
        _observer = observer;
        Id = id;
        Disk = new SimulatedDisk(new RaftRandom(random.NextUInt64())) { IgnoresFlushes = options.Bug == Bug.SkipTheFlush };
    }

    public ServerId Id { get; }

    public SimulatedDisk Disk { get; }

    /// <summary>Null while the host is down.</summary>
    public RaftNode? Node => _loop?.Node;

    /// <summary>Valid while the host is up.</summary>
    public IRaftLogReader Log => _log;

    public bool IsUp => _loop is not null;

    public bool IsLeader => Node is { Role: RaftRole.Leader };

    /// <summary>Counts starts and stops, so that the work of an earlier run can be recognized.</summary>
    public int Life { get; private set; }

    /// <summary>What was durable before the last stop and is not there any more; null when nothing is missing.</summary>
    public string? HasForgotten { get; private set; }

    /// <summary>Opens what is on the disk, which may be nothing. The first round follows as an event of its own.</summary>
    /// <exception cref="StorageException">The disk is damaged, or fails. Call <see cref="PowerOff"/> then.</exception>
    public void Start()
    {
        Disk.PowerOn();
        Life++;
        Store = new StateStore();
        Applied = AppliedState.Nothing;
        HasForgotten = null;
        OpenStorage();
        CompareWithBefore();
        RaftInitialState initial = _storage!.InitialState();
        if (initial.Snapshot is { } snapshot)
        {
            LoadSnapshot(snapshot);
            _world.Coverage.Hit("started from a snapshot");
        }

        if (initial.PartialSnapshot is not null)
        {
            _world.Coverage.Hit("resumes a transfer after a restart");
        }

        if (_options.Bug == Bug.LoseVoteOnRestart)
        {
            initial = initial with { HardState = initial.HardState with { Vote = ServerId.None } };
        }

        _gate = HasGate ? _storage.CreateGate(Id) : null;
        var loop = new RaftLoop(this, _options.TickLength);
        loop.Start(MakeNode(initial));
        _loop = loop;
        MakeJobs();
        _round.Begin(delay: 0);
    }

    /// <summary>Writes the first configuration, whether the host is up or down.</summary>
    /// <returns>False if it has a log, a snapshot or a term already, or if its disk has failed.</returns>
    public bool Bootstrap(RaftConfiguration configuration)
    {
        if (_loop is null)
        {
            Disk.PowerOn();
            OpenStorage();
            bool isWritten = WriteFirstEntry(configuration);
            Stop();
            return isWritten;
        }

        try
        {
            if (!_loop.IsPristine || !WriteFirstEntry(configuration))
            {
                return false;
            }

            _loop.Start(MakeNode(_storage!.InitialState()));
            _gate?.NoteConfiguration(configuration);
            _round.Begin(delay: 0);
            return true;
        }
        catch (StorageException failure)
        {
            Die(failure);
            return false;
        }
    }

    /// <summary>Replaces the disk of a host that is down by an empty one.</summary>
    public void Wipe()
    {
        Disk.Wipe();
        _durable = default;
        AnnouncedId = null;
    }

    /// <summary>In good order: what waits is written and the log is marked as closed.</summary>
    public void Stop()
    {
        ValueTask closing = _storage!.DisposeAsync();
        if (!closing.IsCompletedSuccessfully)
        {
            // The disk fails at the very end: as if the process had died.
            _world.Coverage.Hit("disk failed while stopping");
        }

        EndLife();
        Disk.ProcessDied();
    }

    public void Kill()
    {
        EndLife();
        Disk.ProcessDied();
    }

    public void PowerOff()
    {
        EndLife();
        Disk.PowerOff();
    }

    private RaftNode MakeNode(RaftInitialState initial) =>
        new(_options.Raft with { Seed = _random.NextUInt64() | 1 }, Id, initial, _log, trace: null, BrokenRules.With(_options.Bug));

    private bool WriteFirstEntry(RaftConfiguration configuration)
    {
        Task<bool> written = _storage!.BootstrapAsync(configuration);
        if (!written.IsCompleted)
        {
            throw new StorageFullException("bootstrap", Directory);
        }

        return written.GetAwaiter().GetResult();
    }

    /// <summary>Nobody knows what the disk holds of a write that failed, so the host loses all that was not flushed.</summary>
    private void Die(StorageException failure)
    {
        PowerOff();
        _world.Died(this, failure.Message, isDiskLost: failure is StorageDamagedException);
    }

    private void OpenStorage()
    {
        Task<RaftStorage> opening = RaftStorage.OpenAsync(Disk, Directory, new WriteAheadLogOptions
        {
            SegmentBytes = 8192,
            FlushesItself = false,
            NewSalt = _random.NextUInt64,
        });
        _storage = opening.GetAwaiter().GetResult();
        _log = (WriteAheadLog)_storage.Log;
        if (_storage.TornTail is not null)
        {
            _world.Coverage.Hit("torn tail cut");
        }

        if (_storage.Warning is not null)
        {
            _world.Coverage.Hit("damaged snapshot passed over");
        }
    }

    /// <summary>What was flushed is there again. A later write may be there too, which nobody was told of.</summary>
    private void CompareWithBefore()
    {
        (EntryId last, HardState promised) = _durable;
        HardState now = _log.HardState;
        bool hasPromise = now.Term > promised.Term || (now.Term == promised.Term && (promised.Vote.IsNone || now.Vote == promised.Vote));
        bool hasEntries = last.Index < _log.Start.Index || (last.Index <= _log.Last.Index && _log.TermAt(last.Index) == last.Term);
        if (!hasPromise || !hasEntries)
        {
            HasForgotten = $"{last} and {promised} were durable, {_log.Start}..{_log.Last} and {now} are there";
        }
    }

    /// <summary>How far the log on the disk must reach: a write on its way may replace its end, and a snapshot all of it.</summary>
    private EntryId DurableEntries()
    {
        LogIndex end = _log.Last.Index;
        foreach ((Ready ready, _) in _saves)
        {
            if (ready.Snapshot is not null)
            {
                return default;
            }

            if (!ready.Entries.IsEmpty && ready.Entries.Span[0].Index <= end)
            {
                end = ready.Entries.Span[0].Index.Previous;
            }
        }

        return end >= _log.Start.Index ? new EntryId(_log.TermAt(end), end) : default;
    }

    /// <summary>The host is down before any callback runs, so a request that a callback makes is refused.</summary>
    private void EndLife()
    {
        if (_storage is not null)
        {
            _durable = (DurableEntries(), _log.HardState);
            _storage = null;
        }

        RaftLoop? loop = _loop;
        _loop = null;
        _isInRound = false;
        Life++;
        PausedUntil = 0;
        _saves.Clear();
        _reports.Clear();
        _snapshotWork.Clear();
        _incoming = null;
        _incomingMeta = null;
        loop?.End("the server has stopped");
        AbortApplies();
        AbortInputs();
        AbortReads();
    }
}
