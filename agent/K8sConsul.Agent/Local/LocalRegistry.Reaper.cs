using K8sConsul.Agent.Local.Storage;
using K8sConsul.Clustering.Sync;
using K8sConsul.Loops;

namespace K8sConsul.Agent.Local;

public sealed partial class LocalRegistry
{
    /// <summary>Looks every <see cref="RegistryOptions.ReapInterval"/> for services that were critical for too long, until stopped.</summary>
    public async Task ReapAsync(CancellationToken stop)
    {
        using PeriodicTimer timer = new(_options.ReapInterval, _time);
        try
        {
            while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false))
            {
                await _disk.QueueAsync(ReapCritical, stop).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The agent stops.
        }
    }

    /// <summary>Deregisters each service with a check that has been critical for longer than its <c>deregister_critical_service_after</c>.</summary>
    public void ReapCritical()
    {
        lock (_lock)
        {
            HashSet<string> reaped = new(StringComparer.Ordinal);
            LocalSnapshot local = _state.Current;
            foreach (LocalCheck check in local.Checks.Values)
            {
                if (check.Definition is { DeregisterCriticalServiceAfter: { Ticks: > 0 } limit }
                    && check.ServiceId.Length > 0
                    && check.CriticalSince is { } since
                    && _time.GetElapsedTime(since) > limit
                    && !KnownHealth.IsWithheld(local, check)
                    && reaped.Add(check.ServiceId))
                {
                    new ItemGuard(_logger, "critical service").Try(check.ServiceId, () => Reap(check.ServiceId));
                }
            }
        }
    }

    private void Reap(string serviceId)
    {
        try
        {
            DeregisterServiceLocked(serviceId);
            LogReaped(_logger, serviceId);
        }
        catch (RegistrationStoreException failure)
        {
            // The service stays critical, so the next round tries again.
            LogNotReaped(_logger, serviceId, failure.Message);
        }
    }
}
