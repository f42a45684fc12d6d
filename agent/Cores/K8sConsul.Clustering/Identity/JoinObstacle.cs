namespace K8sConsul.Clustering.Identity;

/// <summary>Why the leader does not add a server to Raft.</summary>
/// <param name="RetryAfter">When to ask again, if the obstacle can end without a change in that server's gossip.</param>
public sealed record JoinObstacle(string Reason, TimeSpan? RetryAfter = null);
