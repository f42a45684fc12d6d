using K8sConsul.Mesh;
using K8sConsul.State;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>Finds the <see cref="ProxyInput.Target"/> inputs of a mesh gateway.</summary>
internal static class MeshGatewayInputs
{
    /// <summary>One for each service of the mesh, in the order of <see cref="ProxyInput.Key"/>.</summary>
    public static IEnumerable<ProxyInput> Targets(StateSnapshot state, WatchSet? watches)
    {
        state.WatchMeshServices(watches);
        _ = state.ConfigEntries(ConfigEntryKinds.ServiceResolver, watches);
        return state.MeshServices().Select(Target).OrderBy(static input => input.Key, StringComparer.Ordinal);

        ProxyInput Target(string service) =>
            new(ProxyInput.Target, service, state.ConfigEntry(ConfigEntryKinds.ServiceResolver, service).Entry is { } entry ? [entry] : []);
    }
}
