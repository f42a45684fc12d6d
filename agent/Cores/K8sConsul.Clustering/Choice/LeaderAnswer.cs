using K8sConsul.Gossip;

namespace K8sConsul.Clustering.Choice;

/// <param name="Server">As it was listed in the question.</param>
/// <param name="HasLeader">Whether it knows a leader; null if it did not respond.</param>
public sealed record LeaderAnswer(ServerParts Server, bool? HasLeader);
