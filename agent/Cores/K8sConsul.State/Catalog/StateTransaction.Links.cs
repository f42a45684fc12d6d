using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.State.Transactions;

/// <content>The virtual IPs of the services that terminating gateways link.</content>
internal sealed partial class StateTransaction
{
    /// <summary>Exists once linked services get virtual IPs. Servers of release 2.0 assign none, and all replicas must agree.</summary>
    internal const string LinkedAddressesIndex = "linked-virtual-ips";

    /// <summary>From now on, each linked service has a virtual IP.</summary>
    public void ActivateLinkedAddresses()
    {
        TouchOnce(LinkedAddressesIndex);
        UpdateLinkedAddresses(TerminatingGateways().SelectMany(LinkedNames));
    }

    private void OnLinksChanged(ConfigEntry? before, ConfigEntry? after)
    {
        if (HasIndex(LinkedAddressesIndex))
        {
            UpdateLinkedAddresses(new[] { before, after }.OfType<TerminatingGatewayEntry>().SelectMany(LinkedNames));
        }
    }

    /// <summary>The wildcard of a gateway gains a service with its first instance, and loses it with its last.</summary>
    private void OnLinkableInstanceChanged(ServiceRecord? before, ServiceRecord? after)
    {
        bool isSame = (before?.Service, before?.Kind, before?.ConnectNative) == (after?.Service, after?.Kind, after?.ConnectNative);
        if (!isSame && HasIndex(LinkedAddressesIndex))
        {
            UpdateLinkedAddresses(new[] { before?.Service, after?.Service }.OfType<string>());
        }
    }

    private void UpdateLinkedAddresses(IEnumerable<string> names)
    {
        foreach (string name in names.ToArray())
        {
            if (IsLinked(name))
            {
                _ = EnsureVirtualIp(name);
            }
            else
            {
                ReleaseVirtualIp(name);
            }
        }
    }

    /// <summary>Services with a sidecar and destinations are not considered, because they have a virtual IP anyway.</summary>
    private bool IsLinked(string name)
    {
        if (name == MeshNames.Wildcard || !HasIndex(LinkedAddressesIndex))
        {
            return false;
        }

        bool isOrdinary = Prefix(Schema.Derived.OrdinaryServices, TableKey.Under(name)).Any();
        Meter.Visit(TerminatingGateways().Sum(static gateway => (long)gateway.Services.Count));
        return TerminatingGateways().SelectMany(static gateway => gateway.Services)
            .Any(link => link.Name == MeshNames.Wildcard ? isOrdinary : link.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
    }

    private IEnumerable<string> LinkedNames(TerminatingGatewayEntry gateway) => gateway.Services.SelectMany(link =>
        link.Name == MeshNames.Wildcard ? Prefix(Schema.Derived.OrdinaryServices, default).Select(static row => row.Value) : [link.Name]);

    private IEnumerable<TerminatingGatewayEntry> TerminatingGateways() =>
        Prefix(Schema.ConfigEntries, TableKey.Under(ConfigEntryKinds.TerminatingGateway)).OfType<TerminatingGatewayEntry>();
}
