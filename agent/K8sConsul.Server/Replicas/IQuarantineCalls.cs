using K8sConsul.Clustering.Replicas;

namespace K8sConsul.Server.Replicas;

/// <summary>How the leader learns and changes which servers are quarantined. Each server stores that for itself.</summary>
internal interface IQuarantineCalls
{
    /// <returns>The other servers of the cluster that respond.</returns>
    Task<IReadOnlyList<PeerStanding>> AskAsync(CancellationToken cancellationToken);

    /// <summary>It cannot be cancelled: a leader that differs ends its own term, and the other servers must still be told.</summary>
    /// <returns>Whether the server has accepted the judgement.</returns>
    Task<bool> TellAsync(ReplicaJudgement judgement);
}
