using K8sConsul.Cli.Commands.Migration;
using K8sConsul.Clustering.Locks;
using K8sConsul.Go;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;
using K8sConsul.State.Transactions;

namespace K8sConsul.Cli.Tests.Migration;

/// <summary>The servers of one product: the real state, the real table of lock delays, and the timers of sessions.</summary>
internal sealed class ModelSide
{
    public const string LockKey = "leader";

    private readonly StateStore _store = new();
    private readonly Dictionary<string, TimeSpan> _deadlines = [];
    private ulong _index;

    public LockDelayTable Delays { get; private set; } = new();

    /// <summary>Empty while the lock is free.</summary>
    public string Holder => _store.Current.KvGet(LockKey).Entry?.Session ?? string.Empty;

    public CommandResult Apply(StateCommand command, TimeSpan now)
    {
        CommandResult result = _store.Apply(++_index, command);
        _store.Publish();
        foreach (LockDelay delay in result.LockDelays)
        {
            Delays.Add(delay, now);
        }

        return result;
    }

    public bool Has(string session) => _store.Current.SessionGet(session).Session is not null;

    public void Renew(string session, TimeSpan now) => _deadlines[session] = now + LifetimeOf(session);

    public void RestartTimers() => _deadlines.Clear();

    public bool TryAcquire(string session, TimeSpan now) =>
        !Delays.IsDelayed(LockKey, now)
        && Apply(new KvCommand(KvVerb.Lock, new KvRecord { Key = LockKey, Session = session }), now).Succeeded;

    /// <returns>Whether the session held the lock.</returns>
    public bool Destroy(string session, TimeSpan now) =>
        Apply(new SessionCommand(Destroy: true, new SessionRecord { Id = session, Node = string.Empty }), now).LockDelays.Count > 0;

    public List<string> FindExpired(TimeSpan now)
    {
        List<string> sessions = [.. _store.Current.SessionList().Sessions.Select(session => session.Id)];
        sessions.ForEach(session => _deadlines.TryAdd(session, now + LifetimeOf(session)));
        return sessions.FindAll(session => _deadlines[session] <= now);
    }

    public StateArchive Save() => new(
        new SnapshotHeader(_store.Current.AppliedIndex),
        [.. RecordStream.Split(SnapshotWriter.Write(_store.Current)).Select(record => record.Copy())]);

    public void Restore(StateArchive copy)
    {
        var reader = new SnapshotReader();
        foreach (ReadOnlyMemory<byte> piece in RecordStream.Join(copy.Header, copy.Records))
        {
            reader.Feed(piece.Span);
        }

        _store.Replace(reader.Finish(), ++_index);
        Delays = new LockDelayTable();
        RestartTimers();
    }

    /// <summary>Both products end a session after twice its TTL.</summary>
    private TimeSpan LifetimeOf(string session)
    {
        Assert.True(GoDuration.TryParse(_store.Current.SessionGet(session).Session!.Ttl, out TimeSpan ttl, out _));
        return 2 * ttl;
    }
}
