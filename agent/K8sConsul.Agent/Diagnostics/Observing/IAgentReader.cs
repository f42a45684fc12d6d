namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>Reads from one agent with one token: over HTTP in a command, and within the process in an agent.</summary>
public interface IAgentReader
{
    /// <returns>The body of the response, or why there is none.</returns>
    Task<Observed<byte[]>> ReadAsync(AgentRead read, CancellationToken cancellationToken);
}
