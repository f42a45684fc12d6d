using System.Collections.Immutable;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Context;

/// <summary>The whole input of a <c>DataPlane</c>.</summary>
/// <param name="Credentials">Null only for an API gateway that has not heard from an agent.</param>
/// <param name="Instances">Lacks the queries that have no response yet.</param>
internal sealed record ProxySnapshot(
    ProxyConfig Config, Credentials? Credentials, ImmutableDictionary<InstanceQuery, IReadOnlyList<CatalogInstance>> Instances)
{
    /// <summary>The reasons for the empty lists in <see cref="Instances"/>.</summary>
    public ImmutableDictionary<InstanceQuery, NoInstanceReason> Absences { get; init; } = [];

    /// <summary>Saves work in <see cref="ChangedSince"/>. It is ignored unless it is about the two versions in question.</summary>
    public InstanceChanges? Changes { get; init; }

    /// <summary>Of a terminating gateway.</summary>
    public LinkResources Links { get; init; } = LinkResources.None;

    /// <summary>Asks for a later snapshot with a query that is watched only from its first use.</summary>
    public Action<InstanceQuery>? Demand { get; init; }

    /// <summary>The proxy is useful without the agent, so its readiness depends neither on its certificate nor on the catalog.</summary>
    public bool ServesWithoutAgent { get; init; }

    /// <summary>The proxy is not ready and cannot tell its agent, so it closes its inbound listeners to fail its check.</summary>
    public bool RefusesCallers { get; init; }

    /// <returns>At least the queries whose instances differ.</returns>
    public HashSet<InstanceQuery> ChangedSince(ImmutableDictionary<InstanceQuery, IReadOnlyList<CatalogInstance>> earlier)
    {
        if (ReferenceEquals(earlier, Instances))
        {
            return [];
        }

        return Changes is { } known && ReferenceEquals(known.Before, earlier) && ReferenceEquals(known.After, Instances)
            ? [.. known.Queries]
            : [.. Instances.Keys, .. earlier.Keys];
    }

    /// <summary>The name of a query's service in reports.</summary>
    public string NameOf(InstanceQuery query)
    {
        string? datacenter = query.Datacenter == Credentials?.Datacenter ? null : query.Datacenter;
        return CallCounters.NameOf(query.Name, query.Peer.Length > 0 ? query.Peer : datacenter);
    }

    /// <summary>The words that name the datacenter of a query; empty for the proxy's own.</summary>
    public string PlaceOf(InstanceQuery query)
    {
        if (query.Peer.Length > 0)
        {
            return $" in the peer {query.Peer}";
        }

        return query.IsFixed || query.Datacenter == Credentials?.Datacenter ? string.Empty : $" in {query.Datacenter}";
    }

    /// <summary>Why neither the target of a split nor a failover target has a healthy instance. The text names each target.</summary>
    /// <returns>Null if one of them has a healthy instance.</returns>
    public NoInstanceReason? WhyNoInstance(Split split)
    {
        string? code = null;
        List<string> texts = [];
        foreach (ClusterConfig cluster in split.Clusters)
        {
            if (WhyNoInstance(cluster) is not { } reason)
            {
                return null;
            }

            code ??= reason.Code;
            texts.Add($"{cluster.Query.Name}{PlaceOf(cluster.Query)}: {reason.Text}");
        }

        return code is null ? split.NoClusters : new NoInstanceReason(code, string.Join("; failover to ", texts));
    }

    /// <returns>Null if the cluster has a healthy instance. The text does not name the cluster.</returns>
    public NoInstanceReason? WhyNoInstance(ClusterConfig cluster)
    {
        if (!Instances.TryGetValue(cluster.Query, out IReadOnlyList<CatalogInstance>? instances))
        {
            return NoInstanceReason.NotLoaded;
        }

        if (instances.Count == 0)
        {
            NoInstanceReason usual = cluster.Query.IsFixed ? NoInstanceReason.NoEndpoints : NoInstanceReason.NotListed;
            return Absences.GetValueOrDefault(cluster.Query, usual);
        }

        IReadOnlyList<CatalogInstance> selected = cluster.Selection?.Apply(instances) ?? instances;
        return selected.Count == 0
            ? NoInstanceReason.OfSelection(cluster.Selection!.Frontend)
            : NoInstanceReason.OfHealth(selected, cluster.OnlyPassing);
    }
}
