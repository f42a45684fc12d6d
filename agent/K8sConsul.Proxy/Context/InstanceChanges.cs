using System.Collections.Immutable;
using K8sConsul.Proxy.Configuration;

namespace K8sConsul.Proxy.Context;

/// <summary>The queries whose instances differ between two versions of <see cref="ProxySnapshot.Instances"/>.</summary>
internal sealed record InstanceChanges(
    ImmutableDictionary<InstanceQuery, IReadOnlyList<CatalogInstance>> Before,
    ImmutableDictionary<InstanceQuery, IReadOnlyList<CatalogInstance>> After,
    IReadOnlyCollection<InstanceQuery> Queries);
