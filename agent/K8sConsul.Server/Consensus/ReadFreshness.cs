namespace K8sConsul.Server.Consensus;

/// <summary>What a server knows about its distance to the leader.</summary>
public readonly record struct ReadFreshness(bool KnownLeader, TimeSpan LastContact);
