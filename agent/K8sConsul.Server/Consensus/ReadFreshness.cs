namespace K8sConsul.Server.Consensus;

/// <summary>Whether a server knows a leader, and how long ago it last heard from that leader.</summary>
public readonly record struct ReadFreshness(bool KnownLeader, TimeSpan LastContact);
