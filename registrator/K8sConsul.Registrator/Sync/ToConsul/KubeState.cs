using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.Injection;

namespace K8sConsul.Registrator.Sync.ToConsul;

/// <summary>The objects that decide where a Service is reached, indexed for one reconcile.</summary>
internal sealed class KubeState(IEnumerable<V1EndpointSlice> slices, IEnumerable<V1Node> nodes, IEnumerable<V1Ingress> ingresses)
{
    /// <summary>Only NodePort Services need them.</summary>
    private readonly Lazy<Dictionary<string, V1Node>> _nodes = new(() => nodes.ToDictionary(node => node.Name(), StringComparer.Ordinal));

    /// <summary>The names that the mesh reserves for service accounts. Null: there is no mesh.</summary>
    public MeshIdentities? Mesh { get; init; }

    /// <summary>By their Service.</summary>
    public ILookup<ObjectKey, V1EndpointSlice> Slices { get; } = slices.ToLookup(ServiceOf);

    public IReadOnlyDictionary<string, V1Node> Nodes => _nodes.Value;

    /// <summary>The rules that send a whole host to one Service, by that Service. A catalog entry cannot express a longer path.</summary>
    public ILookup<ObjectKey, (V1Ingress Ingress, string? Host)> Routes { get; } = (
        from ingress in ingresses
        from rule in ingress.Spec?.Rules ?? []
        from path in rule.Http?.Paths ?? []
        where path.Path is "/" or "" or null && path.Backend?.Service is not null
        select (Service: new ObjectKey(ingress.Namespace(), path.Backend.Service.Name), Route: (ingress, (string?)rule.Host)))
        .ToLookup(entry => entry.Service, entry => entry.Route);

    public static ObjectKey ServiceOf(V1EndpointSlice slice) =>
        new(slice.Namespace(), slice.GetLabel(SyncResources.ServiceNameLabel) ?? "");
}
