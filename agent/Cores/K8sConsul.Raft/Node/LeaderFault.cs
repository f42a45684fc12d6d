namespace K8sConsul.Raft;

/// <summary>Why the other voters would serve writes better than the leader does.</summary>
internal enum LeaderFault
{
    None,
    DiskFull,

    /// <summary>Its disk is stalled, or much slower than those of the others.</summary>
    DiskSlow,

    /// <summary>The others get its heartbeats, but not its entries.</summary>
    EntriesLost,
}
