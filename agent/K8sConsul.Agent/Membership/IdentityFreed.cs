namespace K8sConsul.Agent.Membership;

/// <summary>The member that had this agent's node ID has stopped responding, so this agent is no longer refused.</summary>
public sealed record IdentityFreed : GossipEvent;
