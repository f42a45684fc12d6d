using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;

namespace K8sConsul.Registrator.Sync.ToConsul;

/// <summary>Collects the Services whose instances may have changed since the last reconcile. It is thread-safe.</summary>
/// <remarks>Each <c>Note</c> returns whether the change needs a reconcile.</remarks>
internal sealed class ChangedServices
{
    private readonly Lock _lock = new();
    private HashSet<ObjectKey> _services = [];
    private bool _haveNodesChanged;

    public bool Note(ObjectChange<V1Service> change) => Add([change.Key]);

    public bool Note(ObjectChange<V1EndpointSlice> change) => Add(VersionsOf(change).Select(KubeState.ServiceOf));

    public bool Note(ObjectChange<V1Ingress> change) =>
        Add(new KubeState([], [], VersionsOf(change)).Routes.Select(static routes => routes.Key));

    /// <summary>Most changes of a node are reports of its kubelet.</summary>
    public bool Note(ObjectChange<V1Node> change)
    {
        if (AddressesOf(change.Before).SequenceEqual(AddressesOf(change.After)))
        {
            return false;
        }

        lock (_lock)
        {
            _haveNodesChanged = true;
        }

        return true;
    }

    /// <summary>Call it before the objects are read, so that a later change is in the next result.</summary>
    public HashSet<ObjectKey> Take(IEnumerable<V1Service> services)
    {
        lock (_lock)
        {
            HashSet<ObjectKey> changed = _services;
            if (_haveNodesChanged)
            {
                changed.UnionWith(services.Where(static service => service.Spec?.Type == "NodePort").Select(ObjectKey.Of));
            }

            _services = [];
            _haveNodesChanged = false;
            return changed;
        }
    }

    private static IEnumerable<T> VersionsOf<T>(ObjectChange<T> change)
        where T : class => new[] { change.Before, change.After }.OfType<T>();

    private static IEnumerable<(string Type, string Address)> AddressesOf(V1Node? node) =>
        (node?.Status?.Addresses ?? []).Select(static address => (address.Type, address.Address));

    private bool Add(IEnumerable<ObjectKey> services)
    {
        lock (_lock)
        {
            _services.UnionWith(services);
        }

        return true;
    }
}
