using K8sConsul.State.Commands;
using K8sConsul.State.Transactions;

namespace K8sConsul.State;

/// <summary>
/// The replicated state: one writer applies commands in log order, any number of readers take
/// <see cref="Current"/> and never wait.
/// </summary>
/// <remarks>
/// The writer may apply several commands before it publishes them: readers then see them together, and watchers wake
/// once. Nothing here knows clocks, disks or networks.
/// </remarks>
public sealed partial class StateStore
{
    private readonly List<StateTransaction> _unpublished = [];
    private volatile StateSnapshot _current;
    private Tables _tables = Tables.CreateEmpty();
    private StateTransaction? _open;
    private ulong _appliedIndex;
    private ulong _notifiedIndex;
    private MigrationStage _migration = MigrationStage.None;

    // How far the indexes of the state run ahead of the log. A snapshot of another cluster keeps its indexes, which may be
    // far above this log's; were the next change given the log's index, no client could tell it from the past.
    private ulong _indexLead;

    public StateStore() => _current = new StateSnapshot(_tables, appliedIndex: 0, new StateSnapshot.Epoch(restores: 0));

    /// <summary>The latest published version.</summary>
    public StateSnapshot Current => _current;

    /// <summary>Set it before the first command is applied.</summary>
    public IInstanceObserver? Observer { get; set; }

    /// <summary>Called within a command, whenever its transaction has allocated about another mebibyte. It may pause the writer.</summary>
    public Action? OnGrowth { get; set; }

    public KvJournalWriter KvJournal { get; } = new();

    /// <summary>What the last command would have cost release 2.3. See <see cref="Limits.ApplyCost.Release23Bytes"/>.</summary>
    public long LastRelease23Bytes { get; private set; }

    /// <summary>
    /// An estimate of all records that published changes have replaced or removed. It never decreases. Its growth since a reader took its
    /// version is about the most that this reader keeps alive. Only the writer may read it.
    /// </summary>
    public long SupersededBytes { get; private set; }

    /// <summary>The index of the latest version whose changes have fired all their watches.</summary>
    internal ulong NotifiedIndex => Volatile.Read(ref _notifiedIndex);

    /// <summary>Applies a committed command. Its effect is seen after <see cref="Publish"/>.</summary>
    /// <exception cref="StateInvariantException">The index does not follow the last one applied.</exception>
    public CommandResult Apply(ulong index, StateCommand command)
    {
        Advance(index);
        LastRelease23Bytes = 0;
        if (command is not ChangeCommand change)
        {
            return ApplyRestore(index, (RestoreCommand)command);
        }

        if (change.HasOwnTransaction)
        {
            Close();
        }

        StateTransaction transaction = _open ?? new StateTransaction(_tables) { NotesInstances = Observer is not null };
        transaction.ChangedKvNames = KvJournal.Pending;
        transaction.Meter.OnGrowth = OnGrowth;
        transaction.Begin(index + _indexLead);
        long bytesBefore = transaction.Meter.Release23Bytes;
        CommandResult result = change.ApplyTo(transaction);
        LastRelease23Bytes = transaction.Meter.Release23Bytes - bytesBefore;
        if (result.IsRefused)
        {
            KvJournal.Discard();
            return result;
        }

        if (change is MigrationCommand)
        {
            _migration = MigrationRows.Read(transaction);
        }

        transaction.MarkVersionOf(change);
        _open = transaction;
        KvJournal.Accept(index + _indexLead);
        transaction.ReportInstances(Observer);
        IReadOnlyList<LockDelay> delays = transaction.TakeLockDelays();
        return delays.Count == 0 ? result : result with { LockDelays = delays };
    }

    /// <summary>Notes an entry that carries no command (a new leader's, a change of the configuration).</summary>
    /// <exception cref="StateInvariantException">The index does not follow the last one applied.</exception>
    public void Skip(ulong index) => Advance(index);

    /// <summary>Lets readers see all that was applied and wakes who waited for a part of it.</summary>
    public void Publish()
    {
        if (_current.AppliedIndex == _appliedIndex + _indexLead)
        {
            return;
        }

        Close();
        _current = new StateSnapshot(_tables, _appliedIndex + _indexLead, _current.CurrentEpoch)
        {
            Journal = KvJournal.Publish(),
            Migration = _migration,
        };
        foreach (StateTransaction transaction in _unpublished)
        {
            SupersededBytes += transaction.Meter.SupersededBytes;
            transaction.Notify();
        }

        _unpublished.Clear();
        Volatile.Write(ref _notifiedIndex, _current.AppliedIndex);
    }

    /// <summary>Replaces the whole state. Everybody who waits is woken and reads anew, perhaps at a lower index.</summary>
    /// <param name="restored">Belongs to the store from now on: it fires its watches.</param>
    /// <param name="appliedIndex">The log index from which the state goes on; a restored archive carries another cluster's.</param>
    /// <remarks>
    /// Indexes go on above both states. The lead over the log needs no record of its own: it is the distance between the
    /// index in a snapshot's header and the log index that the snapshot stands for.
    /// </remarks>
    public void Replace(StateSnapshot restored, ulong appliedIndex) => Replace(restored, appliedIndex, isRestore: false);

    /// <summary>Drops all records to make room for a snapshot. Only <see cref="Replace(StateSnapshot, ulong)"/> may follow.</summary>
    public void Unload()
    {
        StateSnapshot.Epoch abandoned = _current.CurrentEpoch;
        _open = null;
        _unpublished.Clear();
        _restoring = null;
        _tables = Tables.CreateEmpty();
        var epoch = new StateSnapshot.Epoch(abandoned.Restores + 1) { BeganAt = abandoned.BeganAt };
        _current = new StateSnapshot(_tables, _current.AppliedIndex, epoch) { Migration = _migration, IsUnloaded = true };
        KvJournal.Restart(_current.AppliedIndex);
        abandoned.Abandon();
    }

    /// <summary>Whether the whole state was replaced since <paramref name="state"/> was taken.</summary>
    public bool IsAbandoned(StateSnapshot state) => !ReferenceEquals(state.CurrentEpoch, _current.CurrentEpoch);

    private void Replace(StateSnapshot restored, ulong appliedIndex, bool isRestore)
    {
        StateSnapshot.Epoch abandoned = _current.CurrentEpoch;
        _open = null;
        _unpublished.Clear();
        _restoring = null;
        _tables = restored.Tables;
        _appliedIndex = appliedIndex;
        _indexLead = Math.Max(_indexLead, restored.AppliedIndex > appliedIndex ? restored.AppliedIndex - appliedIndex : 0);
        if (isRestore)
        {
            _tables = restored.TablesRestoredAt(_appliedIndex + _indexLead);
            _tables = StateSnapshot.WithoutJoinTokens(_tables, _appliedIndex + _indexLead);
            _tables = MigrationRows.Keep(_migration, _tables, _appliedIndex + _indexLead);
            Observer?.OnRestored(_appliedIndex + _indexLead);
        }
        else
        {
            _migration = MigrationRows.Read(new StateTransaction(_tables));
            Observer?.OnSnapshotLoaded(_appliedIndex + _indexLead);
        }

        var epoch = new StateSnapshot.Epoch(abandoned.Restores + 1) { BeganAt = appliedIndex };
        _current = new StateSnapshot(_tables, _appliedIndex + _indexLead, epoch) { Migration = _migration };
        KvJournal.Restart(_current.AppliedIndex);
        abandoned.Abandon();
        Volatile.Write(ref _notifiedIndex, _current.AppliedIndex);
    }

    /// <summary>Makes what was changed so far the point to which a refused command goes back.</summary>
    private void Close()
    {
        if (_open is { } transaction)
        {
            _open = null;
            _tables = transaction.Commit();
            _unpublished.Add(transaction);
        }
    }

    private void Advance(ulong index)
    {
        if (index <= _appliedIndex)
        {
            throw new StateInvariantException($"entry {index} is applied after {_appliedIndex}");
        }

        _appliedIndex = index;
    }

    /// <summary>The result that a command would have on the current version. Nothing changes, and any thread may call it.</summary>
    public CommandResult DryRun(ChangeCommand command)
    {
        StateSnapshot current = _current;
        var transaction = new StateTransaction(current.Tables);
        transaction.Begin(current.AppliedIndex + 1);
        return command.ApplyTo(transaction);
    }

    /// <summary>Runs read-only operations of a transaction against the current version, without the log.</summary>
    public CommandResult Read(IReadOnlyList<TxnOperation> operations)
    {
        StateSnapshot current = _current;
        return TxnCommand.Run(new StateTransaction(current.Tables), operations);
    }
}
