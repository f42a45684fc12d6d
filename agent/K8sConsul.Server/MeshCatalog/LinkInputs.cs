using K8sConsul.Mesh;
using K8sConsul.State;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>Finds the <see cref="ProxyInput.Link"/> inputs of a terminating gateway.</summary>
internal static class LinkInputs
{
    /// <returns>In the order of <see cref="ProxyInput.Key"/>; none for other proxies. The index also moves with the catalog.</returns>
    public static (ulong Index, ProxyInput[] Inputs) Of(ProxyQuery query, StateSnapshot state, WatchSet? watches)
    {
        if (query.Kind != ServiceKinds.TerminatingGateway)
        {
            return (0, []);
        }

        (ulong index, IReadOnlyList<GatewayService> links) = state.TerminatingLinks(query.Service, watches);
        IEnumerable<ProxyInput> inputs = links.Select(link => Of(link.Service, state, watches));
        return (index, [.. inputs.OrderBy(static input => input.Key, StringComparer.Ordinal)]);
    }

    private static ProxyInput Of(string service, StateSnapshot state, WatchSet? watches)
    {
        ConfigEntry?[] entries =
        [
            state.ConfigEntry(ConfigEntryKinds.ServiceDefaults, service, watches).Entry,
            state.ConfigEntry(ConfigEntryKinds.ServiceResolver, service, watches).Entry,
            .. state.IntentionEntriesTo(service, watches),
        ];
        return new ProxyInput(ProxyInput.Link, service, [.. entries.OfType<ConfigEntry>()]);
    }
}
