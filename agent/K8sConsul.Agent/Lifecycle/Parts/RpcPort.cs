using K8sConsul.Agent.Audit;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Api;
using K8sConsul.Grpc.Net;
using K8sConsul.Server;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>The port at which a server is asked by other servers and by clients.</summary>
internal sealed class RpcPort(ConsulServer server, ApiRouter agentRouter, AuditLog? audit) : IAgentPart
{
    public string Name => "RPC port";

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            await server.ListenAsync(agentRouter, audit is null ? null : new CallAudit(audit), cancellationToken).ConfigureAwait(false);
        }
        catch (TcpListenException failure)
        {
            throw new AgentFailedException($"Failed to start Consul server: Failed to start RPC layer: {failure.Message}", failure);
        }
    }

    /// <summary>Closes port and log when <see cref="Consensus"/> has not started; else it has done so.</summary>
    public Task StopAsync() => server.DisposeAsync().AsTask();
}
