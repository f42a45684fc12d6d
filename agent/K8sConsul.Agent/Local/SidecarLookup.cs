using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Clustering.Sync;

namespace K8sConsul.Agent.Local;

internal static class SidecarLookup
{
    /// <summary>The proxy that was registered as the <c>sidecar_service</c> of a service.</summary>
    public static LocalService? SidecarOf(this LocalSnapshot local, string id) =>
        local.Services.GetValueOrDefault(Sidecars.IdOf(id)) is { IsSidecar: true } found ? found : null;
}
