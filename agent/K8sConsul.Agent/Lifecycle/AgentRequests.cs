using K8sConsul.Agent.Configuration;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>What the parts of an agent may ask of whoever runs it.</summary>
/// <param name="End">To end the agent. The first request counts.</param>
/// <param name="ReloadAsync">To read the configuration again; gives what is wrong with it, or null.</param>
/// <param name="ReloadWarnings">See <see cref="AgentSetup.ReloadWarnings"/>.</param>
internal sealed record AgentRequests(
    Action<AgentEnd> End, Func<CancellationToken, Task<string?>> ReloadAsync, Func<IReadOnlyList<string>> ReloadWarnings);
