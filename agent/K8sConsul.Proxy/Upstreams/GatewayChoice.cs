using K8sConsul.Proxy.Configuration;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>Decides whether the calls of a cluster go through mesh gateways, and through which. Pure.</summary>
/// <param name="Gateways">The healthy first hops; empty if the cluster dials its instances.</param>
/// <param name="Missing">The list that has no healthy gateway although the cluster's mode asks for one.</param>
internal sealed record GatewayChoice(IReadOnlyList<CatalogInstance> Gateways, InstanceQuery? Missing)
{
    public static readonly GatewayChoice None = new([], Missing: null);

    /// <summary>The <see cref="CatalogInstance.GatewayId"/> of each healthy gateway that a connection may pass, at either hop.</summary>
    private HashSet<string?> Members { get; init; } = [];

    /// <summary>Gateway modes had no effect in release 2.0, so a mode without gateways must not stop the calls that work.</summary>
    /// <returns>Null until the lists of gateways are known.</returns>
    public static GatewayChoice? Of(ClusterConfig cluster, IReadOnlyDictionary<InstanceQuery, IReadOnlyList<CatalogInstance>> lists)
    {
        if (cluster.Gateways is not { } first)
        {
            return None;
        }

        foreach (InstanceQuery hop in (ReadOnlySpan<InstanceQuery>)[first, cluster.OnwardGateways ?? first])
        {
            if (!lists.TryGetValue(hop, out IReadOnlyList<CatalogInstance>? gateways))
            {
                return null;
            }

            if (!gateways.Any(IsHealthy))
            {
                return new GatewayChoice([], hop);
            }
        }

        IEnumerable<CatalogInstance> onward = cluster.OnwardGateways is { } second ? lists[second] : [];
        return new GatewayChoice([.. lists[first].Where(IsHealthy)], Missing: null)
        {
            Members = [.. lists[first].Concat(onward).Where(IsHealthy).Select(static gateway => gateway.GatewayId)],
        };
    }

    /// <summary>The addresses to dial. Without a healthy instance there is none, so that calls fail over.</summary>
    /// <param name="healthy">The instances of the cluster that may be called.</param>
    public IReadOnlyList<CatalogInstance> InFrontOf(IReadOnlyList<CatalogInstance> healthy)
    {
        if (Gateways.Count == 0 || healthy.Count == 0)
        {
            return healthy;
        }

        // The gateway chooses the instance, so the caller can only ask for the target port that most of them have.
        InstanceAddress behind = healthy.GroupBy(static instance => instance.Address.TargetPort)
            .MaxBy(static group => group.Count())!.First().Address;
        return [.. Gateways.Select(gateway => gateway with { Address = behind with { EndPoint = gateway.Address.EndPoint } })];
    }

    public bool IsSame(GatewayChoice other) =>
        Missing == other.Missing
        && Members.SetEquals(other.Members)
        && Gateways.SequenceEqual<CatalogInstance>(other.Gateways, ReferenceEqualityComparer.Instance);

    /// <summary>
    /// Whether a gateway has left since the earlier choice. A caller cannot tell which of its connections pass that one, if it is a
    /// second hop or shares its address with other replicas.
    /// </summary>
    public bool LacksGatewayOf(GatewayChoice earlier) => !Members.IsSupersetOf(earlier.Members);

    private static bool IsHealthy(CatalogInstance gateway) => gateway.Weight > 0;
}
