using K8sConsul.Mesh;
using K8sConsul.Server.Reports;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Overview;

/// <summary>Finds the settings that need a gateway of which this datacenter has no healthy instance. Pure.</summary>
internal static class GatewayFindings
{
    private static readonly string[] EntryKinds = [ConfigEntryKinds.TerminatingGateway, ConfigEntryKinds.ApiGateway];

    public static FeatureReport Of(StateSnapshot state, bool hasOtherDatacenters)
    {
        int healthy = state.MeshGatewayHealth().Instances.Count(IsHealthy);
        List<Finding> findings = healthy > 0 ? [] : [.. NeedsOfMeshGateway(state, hasOtherDatacenters)];
        foreach (ConfigEntry entry in EntryKinds.SelectMany(kind => state.ConfigEntries(kind).Entries))
        {
            int instances = state.ServiceHealth(entry.Name).Instances.Count(it => it.Service.Kind == entry.Kind && IsHealthy(it));
            healthy += instances;
            if (instances == 0)
            {
                findings.Add(About(entry, Finding.EntryWithoutGateway));
            }
        }

        return FeatureReport.Of(healthy, findings);
    }

    private static IEnumerable<Finding> NeedsOfMeshGateway(StateSnapshot state, bool hasOtherDatacenters)
    {
        PeeringRecord[] trusted = [.. state.Peerings().Peerings.Where(static peering => peering.PeerTrustDomain.Length > 0)];
        HashSet<string> importers = trusted.Length == 0 ? [] : ImportersOfMeshServices(state);
        foreach (PeeringRecord peering in trusted.Where(peering => peering.MayCallServices && importers.Contains(peering.Name)))
        {
            yield return new Finding(Finding.ExportWithoutGateway, peering.Name);
        }

        // A mode has no effect on calls within one datacenter.
        if (hasOtherDatacenters || trusted.Length > 0)
        {
            foreach (ConfigEntry entry in EntriesWithMode(MeshGatewayModes.Local, state))
            {
                yield return About(entry, Finding.LocalModeWithoutGateway);
            }

            foreach (string proxy in state.LocalGatewayUsers())
            {
                yield return new Finding(Finding.LocalModeWithoutGateway, proxy) { Service = proxy };
            }
        }

        // Config entries are the same in all datacenters, so the callers in the others look for a gateway here.
        if (hasOtherDatacenters)
        {
            foreach (ConfigEntry entry in EntriesWithMode(MeshGatewayModes.Remote, state))
            {
                yield return About(entry, Finding.RemoteModeWithoutGateway);
            }
        }
    }

    private static HashSet<string> ImportersOfMeshServices(StateSnapshot state) => (state.ExportedServices().Exports?.Services ?? [])
        .Where(export => export.Name == MeshNames.Wildcard ? state.MeshServices().Any() : state.IsMeshService(export.Name))
        .SelectMany(static export => export.Consumers, static (_, consumer) => consumer.Peer)
        .ToHashSet(StringComparer.OrdinalIgnoreCase);

    private static IEnumerable<ConfigEntry> EntriesWithMode(string mode, StateSnapshot state) =>
        state.ConfigEntries(ConfigEntryKinds.ProxyDefaults).Entries
            .Concat(state.ConfigEntries(ConfigEntryKinds.ServiceDefaults).Entries)
            .Where(entry => SetsMode(entry, mode));

    private static bool SetsMode(ConfigEntry entry, string mode) => entry switch
    {
        ProxyDefaultsEntry global => global.MeshGateway.Mode == mode,
        ServiceDefaultsEntry defaults => defaults.MeshGateway.Mode == mode
            || defaults.UpstreamConfig?.Defaults?.MeshGateway.Mode == mode
            || defaults.UpstreamConfig?.Overrides.Any(upstream => upstream.MeshGateway.Mode == mode) == true,
        _ => false,
    };

    private static Finding About(ConfigEntry entry, string kind) =>
        new(kind, $"{entry.Kind}/{entry.Name}") { Service = entry is ProxyDefaultsEntry ? string.Empty : entry.Name };

    private static bool IsHealthy(HealthRecord instance) =>
        instance.Checks.All(static check => check.Status is CheckStatus.Passing or CheckStatus.Warning);
}
