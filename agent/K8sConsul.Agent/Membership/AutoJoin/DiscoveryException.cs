namespace K8sConsul.Agent.Membership.AutoJoin;

/// <summary>A provider or a command gave no addresses. The message has no secret, and is one line.</summary>
internal sealed class DiscoveryException(string message) : Exception(message);
