using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Clustering.Sync;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Local;

public sealed partial class LocalRegistry
{
    /// <summary>Completes and validates the sidecar of a service, without changing anything.</summary>
    /// <param name="reservedPorts">Of services that are not registered yet.</param>
    /// <param name="sidecar">Null if the service has none, or if it is refused.</param>
    private Refusal? PrepareSidecar(
        ServiceDefinition parent, RegistrationSource source, IEnumerable<int> reservedPorts, out ServiceDefinition? sidecar)
    {
        sidecar = null;
        if (parent.Sidecar is not { } given)
        {
            return null;
        }

        if (Sidecars.Validate(parent) is { } wrong)
        {
            return Refusal.BadRequest(wrong);
        }

        // A running proxy keeps its port when its service is registered again.
        LocalSnapshot local = _state.Current;
        PortRange range = _options.SidecarPorts;
        int? port = !Sidecars.NeedsPort(given) ? 0 : local.SidecarOf(parent.Id)?.Record.Port
            ?? range.FirstFree([parent.Record.Port, .. reservedPorts, .. local.Services.Values.Select(static s => s.Record.Port)]);
        if (port is null)
        {
            return Refusal.BadRequest("Invalid SidecarService: no port provided for sidecar_service and " + (range.IsDisabled
                ? "auto-assignment disabled in config"
                : FormattableString.Invariant($"none left in the configured range [{range.Min}, {range.Max}]")));
        }

        ServiceDefinition complete = Sidecars.Complete(parent, given, port.Value);
        Refusal? refusal = Refuse(complete, source, _options);
        sidecar = refusal is null ? complete : null;
        return refusal;
    }

    /// <summary>
    /// Registers the sidecars of services from files. A refusal is only logged, because releases without a mesh started with such a file.
    /// </summary>
    private void RegisterConfiguredSidecars(List<ServiceDefinition> parents, IReadOnlyCollection<ServiceDefinition> configured)
    {
        if (parents.Count == 0)
        {
            return;
        }

        // At the start, what the API had registered is restored only after the files.
        int[] reserved =
        [
            .. parents.Select(static parent => parent.Sidecar!.Record.Port),
            .. _store?.LoadServices().Select(static saved => saved.Record.Port) ?? [],
        ];
        foreach (ServiceDefinition parent in parents)
        {
            if (configured.Any(service => service.Id == Sidecars.IdOf(parent.Id)))
            {
                LogSidecarRefused(_logger, parent.Id, "another service definition has its ID");
            }
            else if ((PrepareSidecar(parent, RegistrationSource.Config, reserved, out ServiceDefinition? sidecar)
                ?? RegisterService(sidecar!, RegistrationSource.Config)) is { } refusal)
            {
                LogSidecarRefused(_logger, parent.Id, refusal.Text);
            }
        }
    }

    [LoggerMessage(6190, LogLevel.Error, "Failed to register the sidecar of a service: service={Service} error={Error}")]
    private static partial void LogSidecarRefused(ILogger logger, string service, string error);
}
