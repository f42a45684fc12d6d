using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Agent.Local.Storage;
using K8sConsul.Clustering.Sync;
using K8sConsul.State.Records;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Local;

/// <summary>
/// Registration as the agent's API and its configuration files mean it: one place that keeps the state, the running
/// checks and the files under the data directory in step. Changes are made one at a time, and on disk first, so that a
/// <see cref="RegistrationStoreException"/> means that the change was not made.
/// </summary>
public sealed partial class LocalRegistry
{
    /// <summary>Shorter intervals are raised to this, with a warning.</summary>
    private static readonly TimeSpan _checkIntervalMin = TimeSpan.FromSeconds(1);

    private readonly LocalState _state;
    private readonly ServiceWaiters _waiters;
    private readonly ICheckRunner _runner;
    private readonly ISyncGate _gate;
    private readonly RegistrationStore? _store;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ChangeSignal _changed = new();

    // Held for the whole of a change, file writes included, so that state and files never disagree about the last writer.
    private readonly Lock _lock = new();
    private volatile RegistryOptions _options;

    /// <summary>Without a store (<c>-dev</c>) nothing survives a restart.</summary>
    public LocalRegistry(
        LocalState state, ICheckRunner runner, ISyncGate gate, RegistrationStore? store, RegistryOptions options, TimeProvider time, ILogger logger)
    {
        _state = state;
        _runner = runner;
        _gate = gate;
        _store = store;
        _options = options;
        _time = time;
        _logger = logger;
        _waiters = new ServiceWaiters(state);
        state.OnServiceChanged(_waiters.Wake);
    }

    public LocalState State => _state;

    /// <summary>Completes after the next call of <see cref="ChangeAsync"/>.</summary>
    internal Task NextChange => _changed.Next;

    public void Reconfigure(RegistryOptions options) => _options = options;

    /// <inheritdoc cref="ServiceWaiters.NextChange"/>
    internal Task NextServiceChange(string id) => _waiters.NextChange(id);

    /// <summary>
    /// Registers or replaces a service with its checks and its sidecar. Checks that exist keep their status and output, whatever the new
    /// definition says. Checks of the service that are not named stay, unless <paramref name="replaceExistingChecks"/>.
    /// </summary>
    /// <returns>The reason why not; then nothing has changed.</returns>
    public Refusal? RegisterService(ServiceDefinition definition, RegistrationSource source, bool replaceExistingChecks = false)
    {
        if (Refuse(definition, source, _options) is { } refusal)
        {
            return refusal;
        }

        lock (_lock)
        {
            return PrepareSidecar(definition, source, reservedPorts: [], out ServiceDefinition? sidecar)
                ?? RegisterServicesLocked(
                    sidecar is null ? [definition] : [definition, sidecar], source, replaceExistingChecks, restored: false);
        }
    }

    /// <summary>Registers or replaces a check of the node or of a service.</summary>
    /// <returns>The reason why not; then nothing has changed.</returns>
    public Refusal? RegisterCheck(CheckDefinition definition, RegistrationSource source)
    {
        if (RefuseOwn(definition, source, _options) is { } refusal)
        {
            return refusal;
        }

        lock (_lock)
        {
            return RegisterCheckLocked(WithId(definition), source, restored: false);
        }
    }

    /// <summary>Removes a service with its checks and its sidecar; false when there is none.</summary>
    public bool DeregisterService(string id, string? removalToken = null)
    {
        lock (_lock)
        {
            return DeregisterServiceLocked(id, removalToken);
        }
    }

    /// <summary>Removes a check; false when there is none.</summary>
    public bool DeregisterCheck(string id, string? removalToken = null)
    {
        lock (_lock)
        {
            return DeregisterCheckLocked(id, removalToken);
        }
    }

    /// <summary>The report of a TTL check: pass, warn, fail and update of the API.</summary>
    /// <remarks>
    /// <see cref="SaveReportsAsync"/> saves it later: a broken disk of the agent must not make healthy services critical.
    /// </remarks>
    public Refusal? UpdateTtl(string checkId, string status, string output)
    {
        if (RefuseUnstorableOutput(checkId, output) is { } unstorable)
        {
            return unstorable;
        }

        // Without the lock: reports come often, and from many at once.
        if (_runner.ReportTtl(checkId, status, output) is not { } kept)
        {
            return Refusal.Internal($"CheckID \"{checkId}\" does not have associated TTL");
        }

        if (_store is not null && _state.Current.Checks.TryGetValue(checkId, out LocalCheck? check) && check.Definition is { } definition)
        {
            // Also for checks from files, as in Consul: a restart must not forget that a service is well.
            KeepReport(new PersistedCheckState(checkId, kept, status, _time.GetUtcNow() + definition.Ttl));
        }

        return null;
    }

    /// <summary>Puts a service under maintenance; a second time changes nothing.</summary>
    public Refusal? EnableServiceMaintenance(string serviceId, string reason, string token)
    {
        lock (_lock)
        {
            if (!_state.Current.Services.TryGetValue(serviceId, out LocalService? service))
            {
                return new Refusal(RefusalKind.NotFound, $"No service registered with ID \"{serviceId}\"");
            }

            string id = MaintenanceMode.ServiceCheckId(serviceId);
            if (_state.Current.Checks.ContainsKey(id))
            {
                return null;
            }

            string notes = reason.Length > 0 ? reason : MaintenanceMode.DefaultServiceReason;
            CheckRecord record = Maintenance(id, MaintenanceMode.ServiceCheckName, notes) with
            {
                ServiceId = service.Id,
                ServiceName = service.Record.Service,
                ServiceTags = service.Record.Tags,
            };
            if (RefuseUnstorableAlone(record) is { } unstorable)
            {
                return unstorable;
            }

            PutMaintenance(new LocalCheck { Record = record, Token = token, Source = RegistrationSource.Api });
            LogServiceMaintenanceEntered(_logger, serviceId);
            return null;
        }
    }

    public Refusal? DisableServiceMaintenance(string serviceId, string? removalToken = null)
    {
        lock (_lock)
        {
            if (!_state.Current.Services.ContainsKey(serviceId))
            {
                return new Refusal(RefusalKind.NotFound, $"No service registered with ID \"{serviceId}\"");
            }

            _state.ForgetMaintenance(MaintenanceMode.ServiceCheckId(serviceId));
            if (DeregisterCheckLocked(MaintenanceMode.ServiceCheckId(serviceId), removalToken))
            {
                LogServiceMaintenanceLeft(_logger, serviceId);
            }

            return null;
        }
    }

    /// <summary>Puts the node under maintenance; a second time changes nothing.</summary>
    public void EnableNodeMaintenance(string reason, string token)
    {
        lock (_lock)
        {
            if (_state.Current.Checks.ContainsKey(MaintenanceMode.NodeCheckId))
            {
                return;
            }

            PutMaintenance(new LocalCheck
            {
                Record = Maintenance(
                    MaintenanceMode.NodeCheckId, MaintenanceMode.NodeCheckName, reason.Length > 0 ? reason : MaintenanceMode.DefaultNodeReason),
                Token = token,
                Source = RegistrationSource.Api,
            });
            LogNodeMaintenanceEntered(_logger);
        }
    }

    public void DisableNodeMaintenance(string? removalToken = null)
    {
        lock (_lock)
        {
            _state.ForgetMaintenance(MaintenanceMode.NodeCheckId);
            if (DeregisterCheckLocked(MaintenanceMode.NodeCheckId, removalToken))
            {
                LogNodeMaintenanceLeft(_logger);
            }
        }
    }

    private CheckRecord Maintenance(string id, string name, string notes) =>
        new() { Node = _state.Options.NodeName, CheckId = id, Name = name, Notes = notes, Type = MaintenanceMode.Type };

    /// <summary>A check of its own is told by its name unless it has an id.</summary>
    private static CheckDefinition WithId(CheckDefinition check) =>
        check.Id.Length > 0 ? check : check with { Record = check.Record with { CheckId = check.Name } };

    private void PutMaintenance(LocalCheck check)
    {
        _store?.SaveCheck(check);

        // Its service was looked up under the same lock, so that it exists.
        if (!_state.PutCheck(check))
        {
            throw new InvalidOperationException(NoSuchService(check.ServiceId).Text);
        }
    }

    private bool DeregisterServiceLocked(string id, string? removalToken = null)
    {
        if ((_state.Current.SidecarOf(id)?.Id ?? FindLeftOutSidecar(id)) is { } sidecar)
        {
            DeregisterServiceLocked(sidecar, removalToken);
        }

        if (DeregisterLeftOut(id))
        {
            return true;
        }

        if (!_state.Current.Services.ContainsKey(id))
        {
            LogServiceUnknown(_logger, id);
            return false;
        }

        _store?.RemoveService(id);
        foreach (string check in _state.RemoveService(id, removalToken) ?? [])
        {
            StopCheck(check);
            _store?.CleanUpCheck(check);
        }

        ReviewExposedChecks(id);
        LogServiceRemoved(_logger, id);
        return true;
    }

    private bool DeregisterCheckLocked(string id, string? removalToken = null)
    {
        if (!_state.Current.Checks.TryGetValue(id, out LocalCheck? check))
        {
            return false;
        }

        _store?.RemoveCheck(id);
        DropCheck(check, removalToken);
        return true;
    }

    /// <summary>Removes a check from the state and stops it. Its files are the caller's.</summary>
    private void DropCheck(LocalCheck check, string? removalToken)
    {
        _state.RemoveCheck(check.Id, removalToken);
        StopCheck(check.Id);
        ReviewExposedChecks(check.ServiceId);
        LogCheckRemoved(_logger, check.Id);
    }
}
