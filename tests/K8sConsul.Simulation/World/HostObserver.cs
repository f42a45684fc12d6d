using K8sConsul.Raft;
using K8sConsul.State.Commands;

namespace K8sConsul.Simulation.World;

/// <summary>
/// What a <see cref="SimulatedHost"/> tells its owner. These methods, and the callbacks of requests, may make new requests. They must not
/// stop the host.
/// </summary>
internal abstract class HostObserver
{
    /// <summary>The role, the term or the known leader has changed.</summary>
    public virtual void OnRoleChanged(StateChange change)
    {
    }

    /// <summary>The entries are about to be saved.</summary>
    public virtual void OnSaving(Ready ready)
    {
    }

    /// <summary>A flush has found the disk full, and will be repeated.</summary>
    public virtual void OnOutOfSpace()
    {
    }

    /// <summary>The entry is applied, and readers do not see it yet. Entries without a command have no result.</summary>
    public virtual void OnApplied(RaftEntry entry, StateCommand? command, CommandResult? result)
    {
    }

    /// <summary>Readers see a new state, after a batch of entries or a snapshot.</summary>
    public virtual void OnPublished()
    {
    }

    public virtual void OnSnapshotTaken(SnapshotMeta snapshot)
    {
    }

    /// <summary>A snapshot from the leader is about to be loaded.</summary>
    public virtual void OnSnapshotReceived(SnapshotMeta snapshot)
    {
    }
}
