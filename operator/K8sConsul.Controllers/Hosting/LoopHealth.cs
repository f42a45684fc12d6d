using K8sConsul.Loops;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace K8sConsul.Controllers.Hosting;

/// <summary>Shows the failures of background loops in the metrics, probes and reports of the operator and the registrator.</summary>
public static class LoopHealth
{
    private static readonly Counter _failures =
        Prometheus.Metrics.CreateCounter("k8sconsul_loop_failures_total", "Background tasks that have ended unexpectedly.");

    /// <summary>Creates an owner of a program's loops.</summary>
    /// <param name="endProcess">See <see cref="LoopOwner"/>.</param>
    public static LoopOwner CreateOwner(ILoggerFactory loggers, TimeProvider time, Action endProcess)
    {
        var owner = new LoopOwner(loggers.CreateLogger("loops"), time, endProcess);
        var counting = new Lock();
        long counted = 0;
        Prometheus.Metrics.DefaultRegistry.AddBeforeCollectCallback(() =>
        {
            // A program may have several owners, so each adds its new failures.
            lock (counting)
            {
                long total = owner.FailureCount;
                _failures.Inc(total - counted);
                counted = total;
            }
        });
        return owner;
    }

    /// <summary>For probes: names a loop that is not running now. Null if all are running.</summary>
    /// <remarks>A loop is restarted one second after its first failure.</remarks>
    public static string? Down(LoopOwner loops) => Describe(loops.Down);

    /// <summary>For reports: names a loop that has failed and has not recovered yet. Null if there is none.</summary>
    public static string? Failing(LoopOwner loops) => Describe(loops.Failures);

    private static string? Describe(IReadOnlyList<LoopFailure> failures) =>
        failures is [var first, ..] ? $"the background task \"{first.Name}\" has failed: {first.Error}" : null;
}
