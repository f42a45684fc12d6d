using K8sConsul.Contracts.Model;

namespace K8sConsul.Registrator.Reconciliation;

/// <summary>What an agent has: its services and checks by their IDs.</summary>
internal sealed record AgentState(IReadOnlyDictionary<string, AgentService> Services, IReadOnlyDictionary<string, HealthCheck> Checks);
