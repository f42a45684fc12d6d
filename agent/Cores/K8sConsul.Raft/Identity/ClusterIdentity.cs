namespace K8sConsul.Raft;

/// <summary>What a server stores about the history of its log.</summary>
/// <param name="RecoveredAt">Where this server's log ended when it was recovered; null if it got the ID in another way.</param>
public sealed record ClusterIdentity(ClusterId Id, EntryId? RecoveredAt = null)
{
    /// <summary>The identity after a recovery. All survivors of one cluster reach the same ID without talking to each other.</summary>
    /// <param name="before">Null if the cluster had no ID.</param>
    /// <param name="survivors">The new configuration.</param>
    /// <param name="last">The end of this server's log.</param>
    public static ClusterIdentity AfterRecovery(ClusterIdentity? before, RaftConfiguration survivors, EntryId last)
    {
        ArgumentNullException.ThrowIfNull(survivors);
        ulong hash = ClusterId.HashOf(survivors);
        if (before is null)
        {
            return new ClusterIdentity(new ClusterId(hash, Recoveries: 1, (uint)hash), last);
        }

        // One survivor may repeat a recovery, after a crash or to correct an address. It must still agree with the others.
        bool isRepeated = before.RecoveredAt == last;
        uint recoveries = isRepeated ? before.Id.Recoveries : before.Id.Recoveries + 1;
        return new ClusterIdentity(new ClusterId(before.Id.Origin, recoveries, (uint)hash), last);
    }
}
