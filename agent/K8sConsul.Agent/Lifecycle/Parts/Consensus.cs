using K8sConsul.Agent.Hosting;
using K8sConsul.Server;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>A server's part in Raft, and what it does while it leads.</summary>
/// <param name="server">Listens by now, and is known to the others by gossip.</param>
internal sealed class Consensus(ConsulServer server) : IAgentPart
{
    public string Name => "consensus";

    public Task StartAsync(CancellationToken cancellationToken) => server.StartAsync(cancellationToken);

    /// <summary>The RPC port closes with it and before gossip ends: a leader's duties need gossip, and the other servers notice a closed port at once.</summary>
    public Task StopAsync() => server.DisposeAsync().AsTask();
}
