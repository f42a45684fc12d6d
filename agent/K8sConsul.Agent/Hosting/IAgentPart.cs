using K8sConsul.Agent.Configuration;

namespace K8sConsul.Agent.Hosting;

/// <summary>A part of an agent with a life of its own. It is started at most once and stopped at most once.</summary>
internal interface IAgentPart
{
    /// <summary>For the log.</summary>
    string Name { get; }

    /// <summary>Ends when the part does its work.</summary>
    /// <exception cref="AgentFailedException">It cannot; the text is for the operator.</exception>
    Task StartAsync(CancellationToken cancellationToken);

    /// <summary>Ends when nothing of the part runs any more. It may come after a start that failed halfway.</summary>
    Task StopAsync();
}
