using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Configuration;

/// <summary>Finds the instances and ports to which Kubernetes would send the calls to a frontend. Pure.</summary>
/// <param name="Node">The caller's Kubernetes node; null outside of Kubernetes.</param>
internal sealed record Selection(Frontend Frontend, string? Node)
{
    /// <summary>
    /// A router, splitter or resolver has chosen the target, and takes precedence. If the Service selects none of the target's instances,
    /// the calls go to those that another Service reaches on the same port number, or else to all.
    /// </summary>
    public bool IsRerouted { get; init; }

    /// <returns>Each with the target port in its address.</returns>
    public IReadOnlyList<CatalogInstance> Apply(IReadOnlyList<CatalogInstance> instances)
    {
        CatalogInstance[] selected = [.. instances.Select(Selected).OfType<CatalogInstance>()];
        if (!IsRerouted || selected.Length > 0)
        {
            return selected;
        }

        CatalogInstance[] alike = [.. instances.Select(OnSamePort).OfType<CatalogInstance>()];
        return alike.Length == 0 ? instances : [.. alike, .. instances.Where(static instance => instance.Mappings.Count == 0)];
    }

    /// <summary>As in kube-proxy, terminating pods that still serve get the calls while no pod is ready.</summary>
    /// <param name="selected">A result of <see cref="Apply"/> without a healthy instance.</param>
    public static CatalogInstance[] LastResort(IEnumerable<CatalogInstance> selected) =>
        [.. selected.Where(static instance => instance.IsLastResort).Select(static instance => instance with { Weight = 1 })];

    private CatalogInstance? Selected(CatalogInstance instance)
    {
        if (Frontend.IsNodeLocal && instance.KubeNode != Node)
        {
            return null;
        }

        if (instance.Mappings.Count == 0)
        {
            return Frontend.Address.Address.Equals(instance.ClusterIp) ? instance : null;
        }

        // The options are not compared, because the nodes learn of a change to them at different times.
        PortMapping? mapping =
            instance.Mappings.FirstOrDefault(own => HasAddress(own.Frontend) && own.Frontend.Cluster == Frontend.Cluster);
        if (mapping is null)
        {
            return null;
        }

        int weight = mapping.Frontend.IncludesUnready ? Math.Max(instance.Weight, 1) : instance.Weight;
        return instance with { Address = instance.AddressFor(mapping), Weight = weight };
    }

    /// <summary>Each pod behind a headless Service has an address of its own, so a gateway selects them by the port alone.</summary>
    private bool HasAddress(Frontend own) => Frontend.IsHeadless
        ? own.IsHeadless && own.Address.Port == Frontend.Address.Port
        : own.Address.Equals(Frontend.Address);

    private CatalogInstance? OnSamePort(CatalogInstance instance) =>
        instance.Mappings.FirstOrDefault(own => own.Frontend.Address.Port == Frontend.Address.Port) is { } mapping
            ? instance with { Address = instance.AddressFor(mapping) }
            : null;
}
