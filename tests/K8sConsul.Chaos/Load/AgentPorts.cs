using K8sConsul.Chaos.Cluster;

namespace K8sConsul.Chaos.Load;

/// <summary>One caller's connections to all agents.</summary>
internal sealed class AgentPorts(AgentCluster cluster) : IDisposable
{
    /// <summary>Shorter than an agent holds a request without a leader. Otherwise all callers soon wait for one that is cut off.</summary>
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(3);

    private readonly HttpPort[] _ports = [.. cluster.Agents.Select(agent => new HttpPort(agent.Address))];

    public AgentProcess Choose(Random random) => cluster.Agents[random.Next(_ports.Length)];

    public Task<HttpAnswer> SendAsync(AgentProcess agent, string method, string path, string body = "") =>
        _ports[agent.Number].SendAsync(method, path, body, _timeout);

    public void Dispose()
    {
        foreach (HttpPort port in _ports)
        {
            port.Dispose();
        }
    }
}
