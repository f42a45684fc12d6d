using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Server.Telemetry;
using K8sConsul.Tracing;

namespace K8sConsul.Agent.Telemetry;

/// <summary>Exports the agent's traces, if the environment says where to.</summary>
internal sealed class TracePart(string node) : IAgentPart
{
    private IDisposable? _export;

    public string Name => "traces";

    public Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            _export = TraceExport.Start("consul", node, Spans.SourceName);
            return Task.CompletedTask;
        }
        catch (FormatException mistake)
        {
            throw new AgentFailedException(mistake.Message, mistake);
        }
    }

    /// <summary>Sends what is left, for which the exporter has a time limit.</summary>
    public Task StopAsync()
    {
        _export?.Dispose();
        return Task.CompletedTask;
    }
}
