using K8sConsul.Raft;

namespace K8sConsul.Clustering.Replicas;

/// <summary>The decisions of a server whose state differs from that of the majority.</summary>
public static class QuarantineRules
{
    /// <summary>
    /// Whether the mark still describes the state. It does not once a later restore, or a snapshot from the leader, has replaced the state.
    /// A restart replaces it too, but only with the server's own snapshot and the restores that its log repeats.
    /// </summary>
    /// <param name="replacedAt">The log index at which the whole state was last replaced.</param>
    /// <param name="initialSnapshot">The index of the snapshot that the server loaded at its start.</param>
    public static bool Holds(QuarantineMark mark, ulong replacedAt, ulong initialSnapshot)
    {
        ArgumentNullException.ThrowIfNull(mark);
        return replacedAt <= Math.Max(mark.Index, initialSnapshot);
    }

    /// <summary>
    /// Chooses the voter to which a quarantined leader hands over: one that it has not tried yet, with the longest log, or else the one
    /// that it tried longest ago. The last one has failed to take over, or has not stayed. A quarantined voter would hand back.
    /// </summary>
    /// <param name="peers">The other servers that respond.</param>
    /// <param name="lastTried">For each server that was tried, the number of the last transfer to it, counted from 1.</param>
    /// <returns><see cref="ServerId.None"/> if no other server can lead.</returns>
    public static ServerId ChooseSuccessor(IEnumerable<PeerStanding> peers, IReadOnlyDictionary<ServerId, int> lastTried) => peers
        .Where(static peer => peer.Server.IsVoter && peer.Quarantine is null)
        .OrderBy(peer => lastTried.GetValueOrDefault(peer.Server.Id))
        .ThenByDescending(static peer => peer.LastEntry.Term.Value)
        .ThenByDescending(static peer => peer.LastEntry.Index.Value)
        .ThenBy(static peer => peer.Server.Id)
        .Select(static peer => peer.Server.Id)
        .FirstOrDefault();
}
