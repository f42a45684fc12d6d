namespace K8sConsul.Gossip;

/// <summary>A peer lists another member with this node's identity.</summary>
/// <param name="Name">The other member's name, which may be this node's too.</param>
/// <param name="Address">The other member's address.</param>
/// <param name="IsRefused">
/// The other member responds and the pool prefers it, so this node has withdrawn. False while that is being checked.
/// </param>
public sealed record IdentityConflict(string Name, MemberAddress Address, bool IsRefused);
