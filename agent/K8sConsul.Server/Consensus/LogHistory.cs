using K8sConsul.Raft;
using K8sConsul.Storage;

namespace K8sConsul.Server.Consensus;

/// <summary>The cluster that this server's log belongs to: a <see cref="PeerGate"/> that any thread may use.</summary>
public sealed class LogHistory
{
    private readonly Lock _lock = new();
    private readonly PeerGate _gate;
    private readonly RaftStorage _storage;
    private readonly TaskCompletionSource<ClusterId> _identified = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <exception cref="StorageException">The stored identity cannot be read.</exception>
    public LogHistory(ServerId self, RaftStorage storage)
    {
        Self = self;
        _storage = storage;
        _gate = storage.CreateGate(self);
        WasStored = _gate.Identity is not null;
        Publish();
    }

    public ServerId Self { get; }

    /// <summary>Null until the server has an ID. Then it stays for as long as the server runs.</summary>
    public ClusterId? Id => _identified.Task.IsCompleted ? _identified.Task.Result : null;

    /// <summary>Completes when the server has an ID.</summary>
    public Task<ClusterId> Identified => _identified.Task;

    /// <summary>Whether the server started with its ID.</summary>
    public bool WasStored { get; }

    /// <summary>The server has no ID, and its log does not name it as a member yet.</summary>
    public bool IsJoining => Id is null && !IsOrWasMember(Self);

    /// <summary>What this server tells the receivers of its messages.</summary>
    public SenderHistory Describe() => new(Id, _storage.Log.Start);

    /// <inheritdoc cref="PeerGate.Admit"/>
    public Admission Admit(RaftMessage message, SenderHistory sender)
    {
        EntryId logStart = _storage.Log.Start;
        lock (_lock)
        {
            Admission admission = _gate.Admit(message, sender, logStart);
            Publish();
            return admission;
        }
    }

    /// <inheritdoc cref="PeerGate.Adopt"/>
    public void Adopt(ClusterId id)
    {
        lock (_lock)
        {
            _gate.Adopt(id);
            Publish();
        }
    }

    /// <inheritdoc cref="PeerGate.NoteConfiguration"/>
    public void NoteConfiguration(RaftConfiguration configuration)
    {
        lock (_lock)
        {
            _gate.NoteConfiguration(configuration);
        }
    }

    /// <inheritdoc cref="PeerGate.NoteMember"/>
    public void NoteMember(ServerId server)
    {
        lock (_lock)
        {
            _gate.NoteMember(server);
        }
    }

    public bool IsOrWasMember(ServerId server)
    {
        lock (_lock)
        {
            return _gate.IsOrWasMember(server);
        }
    }

    /// <summary>
    /// Stores an ID that the server got since it started. Raft need not wait for that: after a crash the server is a member without an ID,
    /// and gets it again from its log or its leader.
    /// </summary>
    /// <exception cref="StorageException">The disk failed or is full.</exception>
    public void Store(ClusterId id) => _storage.SaveIdentity(new ClusterIdentity(id));

    private void Publish()
    {
        if (_gate.Identity is { } identity)
        {
            _identified.TrySetResult(identity.Id);
        }
    }
}
