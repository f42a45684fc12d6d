using K8sConsul.Agent.Hosting;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>Starts parts in their order, each when the one before it works, and stops them in reverse.</summary>
/// <param name="parts">Null stands for a part that this agent does not have.</param>
/// <param name="logger">Told which part did not end as it should.</param>
internal sealed partial class PartList(IEnumerable<IAgentPart?> parts, ILogger logger)
{
    private readonly List<IAgentPart> _parts = [.. parts.OfType<IAgentPart>()];

    /// <summary>How many have begun to start, and have not been stopped.</summary>
    private int _begun;

    /// <summary>Ends at the first part that fails, with its exception. <see cref="StopAsync"/> has to follow then as well.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (IAgentPart part in _parts)
        {
            _begun++;
            await part.StartAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Stops what has begun, also the part whose start failed. One that fails to stop is logged and keeps no other from stopping.</summary>
    public async Task StopAsync()
    {
        while (_begun > 0)
        {
            IAgentPart part = _parts[--_begun];
            try
            {
                await part.StopAsync().ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                LogBadEnd(part.Name, failure);
            }
        }
    }

    [LoggerMessage(3015, LogLevel.Error, "a part of the agent did not end as it should: part={Part}")]
    private partial void LogBadEnd(string part, Exception failure);
}
