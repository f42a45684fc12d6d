using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.State.Transactions;

/// <content>Virtual IPs. A name has one while a proxy, a native instance or a config entry refers to it.</content>
internal sealed partial class StateTransaction
{
    /// <summary>Moves when a name enters or leaves the mesh, gets its first or loses its last instance, or changes addresses.</summary>
    internal const string MeshServicesIndex = "mesh-services";

    /// <summary>Moves with the entries of terminating gateways, so that other entries wake no watcher of instances.</summary>
    internal const string TerminatingGatewaysIndex = "terminating-gateways";

    partial void OnMeshActivated()
    {
        // Instances from a snapshot of HashiCorp's Consul keep their addresses.
        IEnumerable<ServiceRecord> instances = Scan(Schema.ServicesByConnect);
        HashSet<ulong> used = UsedOffsets();
        foreach (ServiceRecord instance in instances)
        {
            if (VirtualIpRow(instance.MeshName!) is null && VirtualIpRecord.OffsetOf(instance.VirtualAddress) is { } own && used.Add(own))
            {
                AssignVirtualIp(instance.MeshName!, own);
            }
        }

        foreach (ServiceRecord instance in instances)
        {
            _ = EnsureService(instance);
        }

        foreach (ConfigEntry entry in Scan(Schema.ConfigEntries))
        {
            OnConfigEntryChanged(before: null, entry);
        }
    }

    partial void OnConfigEntryChanged(ConfigEntry? before, ConfigEntry? after)
    {
        if (!KnowsMesh)
        {
            return;
        }

        if ((after ?? before) is TerminatingGatewayEntry)
        {
            Touch(TerminatingGatewaysIndex);
            OnLinksChanged(before, after);
        }
        else if (after is null)
        {
            ReleaseVirtualIp(before!.Name);
        }
        else if (HoldsVirtualIp(after))
        {
            _ = EnsureVirtualIp(after.Name);
        }
    }

    /// <summary>Replaces any address that the registration claims.</summary>
    private ServiceRecord WithVirtualIp(ServiceRecord service) => service.MeshName is { } name && KnowsMesh
        ? service.WithVirtualAddress(VirtualIpRecord.Of(EnsureVirtualIp(name)).Address.ToString())
        : service;

    /// <summary>Runs after an instance was added, replaced or removed.</summary>
    private void OnServiceChanged(ServiceRecord? before, ServiceRecord? after)
    {
        OnLinkableInstanceChanged(before, after);
        if (ChangesFrontends(before, after) && KnowsMesh)
        {
            Touch(MeshServicesIndex);
        }

        if ((before?.MeshName, before?.ClusterAddress) == (after?.MeshName, after?.ClusterAddress) || !KnowsMesh)
        {
            return;
        }

        // Transparent proxies that may call every service watch this index, so one more pod of a known service must not move it.
        if (CountAlike(before) == 0 || CountAlike(after) == 1)
        {
            Touch(MeshServicesIndex);
        }

        if (before?.MeshName is { } former)
        {
            ReleaseVirtualIp(former);
        }
    }

    /// <summary>Whether the write has removed the last instance behind a frontend, or added the first.</summary>
    private bool ChangesFrontends(ServiceRecord? before, ServiceRecord? after)
    {
        return Of(before).Except(Of(after)).Any(removed => Count(removed) == 0)
            || Of(after).Except(Of(before)).Any(added => Count(added) == 1);

        static IEnumerable<(string, string)> Of(ServiceRecord? instance) =>
            instance?.MeshName is { } name ? instance.Frontends().Select(frontend => (name, frontend)) : [];

        int Count((string Service, string Frontend) link) =>
            Prefix(Schema.Derived.MeshFrontends, DerivedTables.MeshAddressKey(link.Service, link.Frontend, spelling: string.Empty))
                .Sum(static row => row.Count);
    }

    /// <summary>The number of stored instances that serve this one's name at its cluster address; null outside the mesh.</summary>
    private int? CountAlike(ServiceRecord? instance) => instance?.MeshName is { } name
        ? Prefix(Schema.Derived.MeshAddresses, DerivedTables.MeshAddressKey(name, instance.ClusterAddress, spelling: string.Empty))
            .Sum(static row => row.Count)
        : null;

    /// <summary>An address is reused only when the range is exhausted, so an outdated DNS answer reaches no other service.</summary>
    private IndexRecord EnsureVirtualIp(string name)
    {
        if (VirtualIpRow(name) is { } row)
        {
            return row;
        }

        ulong offset = LastOffset() + 1;
        if (offset > VirtualIpRecord.OffsetMax)
        {
            HashSet<ulong> used = UsedOffsets();
            offset = (ulong)Enumerable.Range(1, used.Count + 1).First(candidate => !used.Contains((ulong)candidate));
        }

        return AssignVirtualIp(name, offset);
    }

    private IndexRecord AssignVirtualIp(string name, ulong offset)
    {
        var row = new IndexRecord(VirtualIpRecord.RowFamily + name, offset);
        Set(Schema.Indexes, row);
        Set(Schema.Indexes, new IndexRecord(VirtualIpRecord.CounterRow, Math.Max(offset, LastOffset())));
        Touch(MeshServicesIndex);
        return row;
    }

    private void ReleaseVirtualIp(string name)
    {
        if (!Has(Schema.ServicesByConnect, TableKey.Under(name))
            && !Prefix(Schema.Derived.EntriesByName, DerivedTables.EntriesNamed(name))
                .Any(e => HoldsVirtualIp(e) && e.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
            && !IsLinked(name)
            && Remove(Schema.Indexes, new(VirtualIpRecord.RowFamily + name)) is not null)
        {
            Touch(MeshServicesIndex);
        }
    }

    private static bool HoldsVirtualIp(ConfigEntry entry) => entry.Name != MeshNames.Wildcard
        && entry is ServiceDefaultsEntry or ServiceIntentionsEntry or ServiceRouterEntry or ServiceSplitterEntry or ServiceResolverEntry;

    private IndexRecord? VirtualIpRow(string name) => Get(Schema.Indexes, new(VirtualIpRecord.RowFamily + name));

    private ulong LastOffset() => Get(Schema.Indexes, new(VirtualIpRecord.CounterRow))?.Value ?? 0;

    private HashSet<ulong> UsedOffsets() => [.. Scan(Schema.Indexes, new(VirtualIpRecord.RowFamily)).Select(static row => row.Value)];
}
