using System.Collections.Concurrent;
using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Agent.Local.Storage;
using K8sConsul.Clustering.Sync;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Local;

/// <summary>At the start, registers again what the data directory has.</summary>
public sealed partial class LocalRegistry
{
    /// <summary>By ID, the saved services that did not fit, until they are registered or deregistered.</summary>
    private readonly ConcurrentDictionary<string, LeftOutService> _leftOut = new(StringComparer.Ordinal);

    /// <returns>The name of a saved service that did not fit at the start, or null.</returns>
    public string? FindLeftOut(string id) => _leftOut.GetValueOrDefault(id)?.Name;

    /// <returns>The ID of the service's sidecar if that did not fit at the start, or null.</returns>
    public string? FindLeftOutSidecar(string id) => _leftOut.GetValueOrDefault(Sidecars.IdOf(id)) is { IsSidecar: true }
        ? Sidecars.IdOf(id)
        : null;

    /// <summary>
    /// Registers what the API had registered before the last stop. Call after the services from files: those win. A service or check that
    /// was written by something else, is damaged or does not fit is logged and left out, and its file stays.
    /// </summary>
    /// <param name="hasRoomForService">Whether the memory suffices for a service that was just read. Null if it always does.</param>
    /// <param name="hasRoomForCheck">The same for a check. It should last longer, because the services need their checks.</param>
    /// <returns>The number of services that did not fit.</returns>
    public int Restore(Func<bool>? hasRoomForService = null, Func<bool>? hasRoomForCheck = null)
    {
        if (_store is null)
        {
            return 0;
        }

        lock (_lock)
        {
            _gate.Pause();
            try
            {
                return RestoreServices(_store, hasRoomForService) + RestoreChecks(_store, hasRoomForCheck);
            }
            finally
            {
                _gate.Resume();
            }
        }
    }

    /// <returns>How many services were left out.</returns>
    private int RestoreServices(RegistrationStore store, Func<bool>? hasRoom)
    {
        int unfit = 0;
        foreach (ServiceDefinition service in store.LoadServices())
        {
            if (_state.Current.Services.ContainsKey(service.Id))
            {
                LogServiceExists(_logger, service.Id);
                store.RemoveService(service.Id);
            }
            else if (unfit > 0 || hasRoom?.Invoke() == false)
            {
                unfit++;
                LeaveOut(service.Id, new LeftOutService(service.Name, service.IsSidecar, []));
            }
            else if (RegisterServicesLocked([service], RegistrationSource.Api, replaceExistingChecks: false, restored: true) is { } refusal)
            {
                LogNotRestored(_logger, service.Id, refusal.Text);
            }
        }

        return unfit;
    }

    /// <returns>How many services were left out.</returns>
    private int RestoreChecks(RegistrationStore store, Func<bool>? hasRoom)
    {
        int unfit = 0;
        foreach (LocalCheck check in store.LoadChecks())
        {
            if (_leftOut.TryGetValue(check.ServiceId, out LeftOutService? leftOut))
            {
                leftOut.CheckIds.Add(check.Id);
                continue;
            }

            // Without one of its checks, a service could look healthy. So a check is left out only together with its service, which is
            // not possible for a check of the node or of a service from a file. A maintenance is too small to be worth that.
            LocalService? service = _state.Current.Services.GetValueOrDefault(check.ServiceId);
            bool mayBeLeftOut = check.Definition is not null && service is { Source: RegistrationSource.Api };
            if (!mayBeLeftOut || (unfit == 0 && hasRoom?.Invoke() != false))
            {
                RestoreCheck(check);
                continue;
            }

            unfit++;
            List<string> restored = [.. _state.RemoveService(check.ServiceId) ?? []];
            restored.ForEach(StopCheck);
            LeaveOut(check.ServiceId, new LeftOutService(service!.Record.Service, service.IsSidecar, [.. restored, check.Id]));
        }

        return unfit;
    }

    private void LeaveOut(string id, LeftOutService service)
    {
        _leftOut[id] = service;
        LogNoRoom(_logger, id);
    }

    /// <summary>Removes its files, so that it does not return with a higher limit.</summary>
    private bool DeregisterLeftOut(string id)
    {
        if (!_leftOut.ContainsKey(id))
        {
            return false;
        }

        _store!.RemoveService(id);
        ForgetLeftOut(id, keptChecks: []);
        LogServiceRemoved(_logger, id);
        return true;
    }

    /// <summary>Removes the files of its checks, so that they do not return at the next start.</summary>
    private void ForgetLeftOut(string id, List<LocalCheck> keptChecks)
    {
        if (!_leftOut.TryRemove(id, out LeftOutService? service))
        {
            return;
        }

        IEnumerable<string> dropped = service.CheckIds.Except(keptChecks.Select(static check => check.Id), StringComparer.Ordinal);
        foreach (string check in dropped.Where(check => !_state.Current.Checks.ContainsKey(check)))
        {
            _store!.CleanUpCheck(check);
        }
    }

    private void RestoreCheck(LocalCheck check)
    {
        if (_state.Current.Checks.ContainsKey(check.Id))
        {
            LogCheckExists(_logger, check.Id);
            _store!.RemoveCheck(check.Id);
            return;
        }

        Refusal? refusal;
        if (check.Definition is { } definition)
        {
            // Its initial status is critical: what was true before the stop need not be now. TTL checks have their own memory.
            CheckRecord record = check.Record with { Status = "", Definition = definition };
            refusal = RegisterCheckLocked(new CheckDefinition(record) { Token = check.Token }, RegistrationSource.Api, restored: true);
        }
        else
        {
            CheckRecord record = Maintenance(check.Id, check.Record.Name, check.Record.Notes) with { ServiceId = check.ServiceId };
            refusal = _state.PutCheck(check with { Record = record }) ? null : NoSuchService(check.ServiceId);
        }

        if (refusal is not null)
        {
            // Its service's file is damaged, or scripts were switched off meanwhile. The file stays: once the cause is
            // mended the next start restores the check (Consul deletes it here).
            LogNotRestored(_logger, check.Id, refusal.Text);
        }
    }

    private sealed record LeftOutService(string Name, bool IsSidecar, List<string> CheckIds);
}
