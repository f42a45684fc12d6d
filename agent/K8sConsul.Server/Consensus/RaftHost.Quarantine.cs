namespace K8sConsul.Server.Consensus;

/// <summary>A quarantined server counts as behind its leader, and sends no snapshot.</summary>
public sealed partial class RaftHost
{
    private const string QuarantinedSnapshot = "this server's state differs from that of the majority";

    /// <summary>Owned by the loop.</summary>
    private bool _wasQuarantined;

    public Quarantine Quarantine { get; } = new();

    /// <summary>Whether a quarantine has begun since the loop last asked.</summary>
    private bool HasQuarantineBegun()
    {
        bool was = _wasQuarantined;
        _wasQuarantined = Quarantine.IsActive;
        return _wasQuarantined && !was;
    }
}
