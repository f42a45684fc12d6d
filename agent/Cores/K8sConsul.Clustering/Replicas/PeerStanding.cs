using K8sConsul.Raft;

namespace K8sConsul.Clustering.Replicas;

/// <summary>What another server has responded about its log and its quarantine.</summary>
/// <param name="Quarantine">Null if it is not quarantined, or runs a release before 2.3.</param>
public sealed record PeerStanding(RaftServer Server, EntryId LastEntry, QuarantineMark? Quarantine);
