using K8sConsul.Raft;
using K8sConsul.Storage;

namespace K8sConsul.Simulation.World;

/// <summary>The cluster ID, in runs in which two clusters meet.</summary>
internal sealed partial class SimulatedServer
{
    private PeerGate? _gate;
    private Term? _proposedIdIn;

    /// <summary>Counts from the next start on.</summary>
    public bool HasGate { get; set; }

    public ClusterId? ClusterId => _gate?.Identity?.Id;

    /// <summary>What gossip last heard from this server. It outlasts a crash.</summary>
    public ClusterId? AnnouncedId { get; private set; }

    private SenderHistory History => new(ClusterId, _log.Start);

    public Admission Admit(RaftMessage message, SenderHistory sender)
    {
        ClusterId? before = ClusterId;
        Admission admission = _gate?.Admit(message, sender, _log.Start) ?? Admission.Admitted;
        if (ClusterId != before)
        {
            _world.Coverage.Hit("cluster ID taken from a leader's message");
            StoreIdentity();
        }

        return admission;
    }

    public void NoteMember(ServerId member) => _gate!.NoteMember(member);

    public void Adopt(ClusterId? id)
    {
        if (id is not null && _gate is { Identity: null })
        {
            _gate.Adopt(id);
            StoreIdentity();
        }
    }

    /// <summary>The real leader waits for its proposal with a barrier, so it puts at most one ID into the log in a term.</summary>
    public void ProposeClusterId(ClusterId id)
    {
        if (_proposedIdIn == Node!.Term)
        {
            return;
        }

        if (Node.ProposeClusterId(id).Refusal == Refusal.None)
        {
            _proposedIdIn = Node.Term;
        }

        Work();
    }

    /// <summary>The real host stores the ID in the background, so a crash can come first.</summary>
    private void StoreIdentity()
    {
        AnnouncedId = ClusterId;
        if (_random.Next(4) == 0)
        {
            return;
        }

        try
        {
            _storage!.SaveIdentity(_gate!.Identity!);
        }
        catch (StorageException) when (!Disk.IsOff)
        {
            _world.Coverage.Hit("cluster ID not stored");
        }
    }
}
