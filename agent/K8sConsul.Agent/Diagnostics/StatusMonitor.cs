using K8sConsul.Agent.Diagnostics.Observing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Diagnostics;

/// <summary>Runs the checks of <c>consul status</c> in the agent, again and again, so that alerts can fire on what they find.</summary>
internal sealed partial class StatusMonitor(
    Func<CancellationToken, Task<Observations>> observe, StatusMetrics metrics, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan _firstDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(15);

    private readonly ILogger _logger = logger;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(_firstDelay, time, cancellationToken).ConfigureAwait(false);
        while (true)
        {
            try
            {
                metrics.Publish(Diagnosis.Of(await observe(cancellationToken).ConfigureAwait(false), skipped: []));
            }
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                // The gauges expire if this continues.
                LogFailed(failure.Message);
            }
            catch (Exception)
            {
                // Other parts of a stopping agent may fail a read in any way.
                return;
            }

            await Task.Delay(_interval, time, cancellationToken).ConfigureAwait(false);
        }
    }

    [LoggerMessage(3141, LogLevel.Error, "Cannot update the metrics of the status: error={Error}")]
    private partial void LogFailed(string error);
}
