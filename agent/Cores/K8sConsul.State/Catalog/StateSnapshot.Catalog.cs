using System.Net;
using System.Text;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.State;

/// <summary>An instance with the node it runs on and every check that says something about it.</summary>
/// <param name="Checks">Checks of the node first, then those of the instance, each ordered by ID.</param>
public sealed record HealthRecord(NodeRecord Node, ServiceRecord Service, IReadOnlyList<CheckRecord> Checks);

public sealed partial class StateSnapshot
{
    private const int UuidLength = 36;

    /// <summary>Moves with everything that DNS or a listing of the catalog could show, and not with the key/value store.</summary>
    public ulong CatalogIndex
    {
        get
        {
            if (_catalogIndex == 0)
            {
                _catalogIndex = Math.Max(
                    Math.Max(IndexOf(Schema.Nodes), IndexOf(Schema.Services)),
                    Math.Max(IndexOf(Schema.Checks), Math.Max(IndexOf(Schema.ConfigEntries), 1)));
            }

            return _catalogIndex;
        }
    }

    // Computed on first use; two readers that race compute the same.
    private ulong _catalogIndex;

    public int NodeCount => _tables.Tree(Schema.Nodes).Count;

    public int ServiceInstanceCount => _tables.Tree(Schema.Services).Count;

    public (ulong Index, RadixRange<NodeRecord> Nodes) NodeList(WatchSet? watches = null) =>
        (IndexOf(Schema.Nodes, watches), _tables.All(Schema.Nodes));

    /// <summary>A node by name.</summary>
    public NodeRecord? Node(string name, WatchSet? watches = null) => _tables.Get(Schema.Nodes, new(name), watches);

    public NodeRecord? NodeById(string id) => id.Length == 0 ? null : _tables.Get(Schema.NodesById, new(id));

    /// <summary>A node by name, UUID, or unique prefix of a UUID of at least one byte.</summary>
    public NodeRecord? FindNode(string nameOrId, WatchSet? watches = null)
    {
        if (Node(nameOrId, watches) is { } named)
        {
            return named;
        }

        if (UuidPrefix(nameOrId) is not { } prefix)
        {
            return null;
        }

        NodeRecord? found = null;
        foreach (NodeRecord candidate in _tables.Prefix(Schema.NodesById, new(prefix), watches))
        {
            if (found is not null)
            {
                return null;
            }

            found = candidate;
        }

        return found;
    }

    /// <summary>A node and its instances; null when there is no such node.</summary>
    public (ulong Index, NodeRecord? Node, RadixRange<ServiceRecord> Services) NodeServices(string nameOrId, WatchSet? watches = null)
    {
        ulong index = Math.Max(IndexOf(Schema.Nodes), IndexOf(Schema.Services));
        NodeRecord? node = FindNode(nameOrId, watches);
        return (index, node, node is null ? default : ServicesOfNode(node.Node, watches));
    }

    public RadixRange<ServiceRecord> ServicesOfNode(string node, WatchSet? watches = null) =>
        _tables.Prefix(Schema.Services, TableKey.Under(node), watches);

    public ServiceRecord? Service(string node, string id) => _tables.Get(Schema.Services, new(node, id));

    public CheckRecord? Check(string node, string id) => _tables.Get(Schema.Checks, new(node, id));

    /// <summary>The first node with an address, else the first service of which an instance has it.</summary>
    /// <returns>Its name; null when nobody has the address.</returns>
    public (string Name, bool IsService)? OwnerOfAddress(IPAddress address)
    {
        string text = DerivedTables.Canonical(address.ToString());
        if (NodesAt(text).FirstOrDefault() is { } node)
        {
            return (node.Node, IsService: false);
        }

        ServiceRecord? service = _tables.Prefix(Schema.Derived.ServicesByAddress, TableKey.Under(text))
            .FirstOrDefault(instance => DerivedTables.Canonical(instance.Address) == text);
        return service is null ? null : (service.Service, IsService: true);
    }

    /// <summary>The nodes that have an address, in any of its spellings. They are in the order of their names.</summary>
    public IEnumerable<NodeRecord> NodesAt(string address)
    {
        string text = DerivedTables.Canonical(address);
        return _tables.Prefix(Schema.Derived.NodesByAddress, TableKey.Under(text))
            .Where(node => DerivedTables.Canonical(node.Address) == text);
    }

    /// <summary>Every instance, in the order of service names; the caller groups them.</summary>
    public (ulong Index, RadixRange<ServiceRecord> Services) ServiceList(WatchSet? watches = null) =>
        (IndexOf(Schema.Services, watches), _tables.All(Schema.ServicesByName));

    /// <summary>As <see cref="ServiceList"/>, with the index that also moves when a node's meta does.</summary>
    public (ulong Index, RadixRange<ServiceRecord> Services) ServiceListByNodeMeta(WatchSet? watches = null) =>
        (Math.Max(IndexOf(Schema.Services, watches), IndexOf(Schema.Nodes, watches)), _tables.All(Schema.ServicesByName));

    /// <summary>Moves with everything about a service, its instances, their nodes and checks; 0 when it has no instance.</summary>
    public ulong ServiceFamilyIndex(string name) => IndexOf(IndexNames.ServiceFamily, name, watches: null);

    /// <summary>The instances of a service.</summary>
    public (ulong Index, RadixRange<ServiceRecord> Services) ServiceInstances(string name, WatchSet? watches = null)
    {
        RadixRange<ServiceRecord> services = _tables.Prefix(Schema.ServicesByName, TableKey.Under(name));
        return (ServiceIndex(name, !services.IsEmpty, withChecks: false, watches), services);
    }

    /// <summary>The mesh-capable instances for a service, then the terminating gateways that represent it.</summary>
    public (ulong Index, IReadOnlyList<ServiceRecord> Services) ConnectInstances(string name, WatchSet? watches = null)
    {
        RadixRange<ServiceRecord> services = _tables.Prefix(Schema.ServicesByConnect, TableKey.Under(name));
        ulong own = ServiceIndex(name, !services.IsEmpty, withChecks: false, watches);
        (ulong linked, IReadOnlyList<HealthRecord> gateways) = TerminatingHealth(name, watches);
        ulong index = Math.Max(Math.Max(own, linked), ConnectIndex(name, services, watches));
        return (index, [.. services, .. gateways.Select(static gateway => gateway.Service)]);
    }

    /// <summary>The instances of a service with node and checks.</summary>
    public (ulong Index, IReadOnlyList<HealthRecord> Instances) ServiceHealth(string name, WatchSet? watches = null)
    {
        RadixRange<ServiceRecord> services = _tables.Prefix(Schema.ServicesByName, TableKey.Under(name));
        ulong index = ServiceIndex(name, !services.IsEmpty, withChecks: true, watches);
        return (index, WithHealth(services));
    }

    /// <summary><see cref="ConnectInstances"/> with node and checks.</summary>
    public (ulong Index, IReadOnlyList<HealthRecord> Instances) ConnectHealth(string name, WatchSet? watches = null)
    {
        RadixRange<ServiceRecord> services = _tables.Prefix(Schema.ServicesByConnect, TableKey.Under(name));
        (ulong linked, IReadOnlyList<HealthRecord> gateways) = TerminatingHealth(name, watches);
        ulong index = Math.Max(linked, ConnectIndex(name, services, watches));
        return services.IsEmpty
            ? (Math.Max(index, ServiceIndex(name, exists: false, withChecks: true, watches)), gateways)
            : (index, [.. WithHealth(services), .. gateways]);
    }

    /// <summary>Moves with every node, instance and check.</summary>
    public ulong HealthIndex(WatchSet? watches = null) =>
        Math.Max(IndexOf(Schema.Nodes, watches), Math.Max(IndexOf(Schema.Services, watches), IndexOf(Schema.Checks, watches)));

    /// <summary>Every instance with node and checks, in the order of service names.</summary>
    public (ulong Index, IReadOnlyList<HealthRecord> Instances) AllHealth(WatchSet? watches = null) =>
        (HealthIndex(watches), WithHealth(_tables.All(Schema.ServicesByName)));

    public (ulong Index, RadixRange<CheckRecord> Checks) ChecksOfNode(string node, WatchSet? watches = null) =>
        (IndexOf(Schema.Checks), _tables.Prefix(Schema.Checks, TableKey.Under(node), watches));

    public (ulong Index, RadixRange<CheckRecord> Checks) ChecksOfService(string name, WatchSet? watches = null) =>
        (IndexOf(Schema.Checks), _tables.Prefix(Schema.ChecksByServiceName, TableKey.Under(name), watches));

    /// <summary>Checks with the given status, compared without case, or all for <c>any</c>.</summary>
    public (ulong Index, RadixRange<CheckRecord> Checks) ChecksInState(string state, WatchSet? watches = null) => (
        IndexOf(Schema.Checks),
        string.Equals(state, "any", StringComparison.Ordinal)
            ? _tables.All(Schema.Checks, watches)
            : _tables.Prefix(Schema.ChecksByStatus, TableKey.Under(state), watches));

    /// <summary>Checks of the node itself, without those of its services.</summary>
    public RadixRange<CheckRecord> NodeLevelChecks(string node) =>
        _tables.Prefix(Schema.ChecksByService, TableKey.Under(node, string.Empty));

    /// <summary>
    /// What Consul takes a text for that may begin a UUID: an odd last character is cut off, hyphens count for nothing, and
    /// the rest must be whole bytes in hexadecimal. Null when it is not one.
    /// </summary>
    private static string? UuidPrefix(string text)
    {
        if (text.Length is < 2 or > UuidLength)
        {
            return null;
        }

        var prefix = new StringBuilder(UuidLength);
        int digits = 0;
        foreach (char c in text.AsSpan(0, text.Length & ~1))
        {
            if (c == '-')
            {
                continue;
            }

            if (!char.IsAsciiHexDigit(c))
            {
                return null;
            }

            if (prefix.Length is 8 or 13 or 18 or 23)
            {
                prefix.Append('-');
            }

            prefix.Append(c);
            digits++;
        }

        return digits > 0 && digits % 2 == 0 ? prefix.ToString() : null;
    }

    /// <remarks>
    /// The read that everybody waits for, so it allocates its result and little else: 100 instances with two checks each
    /// took 39 µs and 26 kB when keys, lists and enumerators were made for each instance, and take 15 µs and 10 kB this way.
    /// </remarks>
    private List<HealthRecord> WithHealth(RadixRange<ServiceRecord> services)
    {
        var instances = new List<HealthRecord>();
        var checks = new List<CheckRecord>();
        var path = new Stack<RadixNode<CheckRecord>>();
        RadixTree<NodeRecord> nodes = _tables.Tree(Schema.Nodes);
        RadixTree<CheckRecord> checksByService = _tables.Tree(Schema.ChecksByService);
        bool hasNulNames = _tables.HasNulNames;
        using var key = new KeyBuffer(stackalloc byte[KeyBuffer.StackBytes]);
        foreach (ServiceRecord service in services)
        {
            key.Truncate(0);
            key.AppendFolded(service.Node);
            NodeRecord node = nodes.Get(key.Bytes)
                ?? throw new StateInvariantException($"service {service.Id} stands on node {service.Node}, which does not exist");

            // Checks of the node have an empty service ID, so they come first.
            key.EndPart();
            int nodeLength = key.Length;
            key.EndPart();
            checks.Clear();
            checksByService.Prefix(key.Bytes).CopyTo(checks, path);
            key.Truncate(nodeLength);
            key.AppendFolded(service.Id);
            key.EndPart();
            checksByService.Prefix(key.Bytes).CopyTo(checks, path);
            instances.Add(new HealthRecord(node, service, hasNulNames ? FilteredChecksOf(service) : checks.ToArray()));
        }

        return instances;
    }

    private CheckRecord[] FilteredChecksOf(ServiceRecord service) =>
        [.. NodeLevelChecks(service.Node), .. _tables.Prefix(Schema.ChecksByService, TableKey.Under(service.Node, service.Id))];

    /// <summary>The later of the last change of the set of instances and the indexes of the services they belong to.</summary>
    private ulong ConnectIndex(string name, RadixRange<ServiceRecord> services, WatchSet? watches)
    {
        ulong index = IndexOf(IndexNames.ConnectFamily, name, watches);
        foreach (string service in services.Select(service => service.Service).Distinct(StringComparer.OrdinalIgnoreCase))
        {
            index = Math.Max(index, IndexOf(IndexNames.ServiceFamily, service, watches));
        }

        return index;
    }

    /// <summary>
    /// The index of one service's part of the catalog. A service that has instances has its own; one that has none shares
    /// the index of the last extinction. Who waits for it to appear is woken only by that.
    /// </summary>
    private ulong ServiceIndex(string name, bool exists, bool withChecks, WatchSet? watches)
    {
        ulong own = IndexOf(IndexNames.ServiceFamily, name, watches);
        if (!exists && IndexOf(IndexNames.ServiceLastExtinction) is > 0 and ulong extinction)
        {
            return extinction;
        }

        if (own > 0)
        {
            return own;
        }

        // A restored service can have instances and no index of its own.
        WatchSet? tableWatches = exists ? watches : null;
        return withChecks ? HealthIndex(tableWatches) : ServiceListByNodeMeta(tableWatches).Index;
    }
}
