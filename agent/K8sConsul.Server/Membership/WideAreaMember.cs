using K8sConsul.Gossip;

namespace K8sConsul.Server.Membership;

/// <summary>A member of the WAN pool, with its last reported coordinate, and whether it runs HashiCorp's Consul.</summary>
public readonly record struct WideAreaMember(Member Member, Coordinate? Coordinate, bool IsForeign = false);
