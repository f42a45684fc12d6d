using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Server;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>A server's part in Raft, and what it does while it leads.</summary>
/// <param name="server">Listens by now, and is known to the others by gossip.</param>
/// <param name="end">Ends the agent: a server whose Raft peer had to stop itself must not go on answering.</param>
internal sealed class Consensus(ConsulServer server, Action<AgentEnd> end) : IAgentPart
{
    private Task _watch = Task.CompletedTask;

    public string Name => "consensus";

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await server.StartAsync(cancellationToken).ConfigureAwait(false);
        _watch = WatchAsync();
    }

    /// <summary>The RPC port closes with it and before gossip ends: a leader's duties need gossip, and the other servers notice a closed port at once.</summary>
    public async Task StopAsync()
    {
        await server.DisposeAsync().ConfigureAwait(false);
        await _watch.ConfigureAwait(false);
    }

    private async Task WatchAsync()
    {
        try
        {
            await server.Completed.ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            // The Raft host has logged the reason.
            end(AgentEnd.Failed);
        }
    }
}
