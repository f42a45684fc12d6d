using K8sConsul.Mesh;
using K8sConsul.State.Records;
using K8sConsul.State.Transactions;
using K8sConsul.State.Watching;

namespace K8sConsul.State;

/// <content>The services that terminating gateways link.</content>
public sealed partial class StateSnapshot
{
    /// <summary>Ordered by service, with the wildcard expanded. Only an entry with a wildcard watches the catalog.</summary>
    public (ulong Index, IReadOnlyList<GatewayService> Links) TerminatingLinks(string gateway, WatchSet? watches = null)
    {
        var entry = ConfigEntry(ConfigEntryKinds.TerminatingGateway, gateway, watches).Entry as TerminatingGatewayEntry;
        WatchSet? wide = entry is not null && HasWildcard(entry) ? watches : null;
        ulong index = Math.Max(MeshIndex(wide), IndexOf(Schema.Services, wide));
        if (entry is null)
        {
            return (index, []);
        }

        IEnumerable<string> names = entry.Services.Select(static link => link.Name).Where(static name => name != MeshNames.Wildcard);
        if (HasWildcard(entry))
        {
            IEnumerable<string> destinations = Entries<ServiceDefaultsEntry>(ConfigEntryKinds.ServiceDefaults)
                .Where(static defaults => defaults.Destination is not null)
                .Select(static defaults => defaults.Name);
            names = names.Concat(destinations).Concat(_tables.All(Schema.Derived.OrdinaryServices).Select(static row => row.Value));
        }

        IEnumerable<string> ordered = names.Distinct(StringComparer.OrdinalIgnoreCase).Order(StringComparer.OrdinalIgnoreCase);
        return (index, [.. ordered.Select(service => Link(entry, service)).OfType<GatewayService>()]);
    }

    /// <summary>Whether a terminating gateway is running, but linked services do not get virtual IPs yet.</summary>
    public bool LacksLinkedAddresses(WatchSet? watches = null)
    {
        if (IndexOf(StateTransaction.LinkedAddressesIndex, watches) > 0 || IndexOf(StateTransaction.TerminatingGatewaysIndex, watches) == 0)
        {
            return false;
        }

        return GatewayHealth(index: 0, Entries<TerminatingGatewayEntry>(ConfigEntryKinds.TerminatingGateway), watches).Instances
            .Any(static gateway => gateway.Checks.All(static check => check.Status is CheckStatus.Passing or CheckStatus.Warning));
    }

    private static bool HasWildcard(TerminatingGatewayEntry gateway) => GatewayIndex.FindLink(gateway, MeshNames.Wildcard) is not null;

    private (ulong Index, IReadOnlyList<HealthRecord> Instances) TerminatingHealth(string service, WatchSet? watches)
    {
        ulong index = IndexOf(StateTransaction.TerminatingGatewaysIndex, watches);
        if (index == 0)
        {
            return (0, []);
        }

        TerminatingGatewayEntry[] gateways = [.. Entries<TerminatingGatewayEntry>(ConfigEntryKinds.TerminatingGateway)];
        if (Array.Exists(gateways, HasWildcard))
        {
            // The defaults decide whether the name is a destination.
            index = Math.Max(index, ConfigEntry(ConfigEntryKinds.ServiceDefaults, service, watches).Index);
        }

        index = Math.Max(index, ServiceInstances(service, watches).Index);
        return GatewayHealth(index, gateways.Where(gateway => Link(gateway, service) is not null), watches);
    }

    /// <summary>A wildcard stands for the ordinary services and the destinations, unless they are in the mesh themselves.</summary>
    private GatewayService? Link(TerminatingGatewayEntry gateway, string service)
    {
        if (GatewayIndex.FindLink(gateway, service) is { } exact)
        {
            return new GatewayService(gateway, exact.Name, FromWildcard: false) { Link = exact };
        }

        if (GatewayIndex.FindLink(gateway, MeshNames.Wildcard) is not { } wildcard || !MeshInstances(service).IsEmpty)
        {
            return null;
        }

        bool exists = !_tables.Prefix(Schema.Derived.OrdinaryServices, TableKey.Under(service)).IsEmpty
            || ConfigEntryView().ServiceDefaults(service)?.Destination is not null;
        return exists ? new GatewayService(gateway, service, FromWildcard: true) { Link = wildcard } : null;
    }
}
