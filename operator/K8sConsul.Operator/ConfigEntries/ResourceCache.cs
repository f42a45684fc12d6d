using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Loops;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>The resources of all kinds in all watched namespaces.</summary>
internal sealed class ResourceCache
{
    private readonly List<(ResourceKind Kind, OptionalInformer<MeshResource> Informer)> _informers = [];

    /// <param name="namespaces">Null stands for all.</param>
    /// <param name="changed">Gets the old and the new version of a resource, for every change but one of a status.</param>
    public ResourceCache(
        KubeApi api, IReadOnlyList<string?> namespaces, Action<Declaration> changed, TimeProvider time, ILoggerFactory loggers)
    {
        foreach (ResourceKind kind in ResourceKind.All)
        {
            ILogger logger = loggers.CreateLogger(kind.Plural);
            foreach (string? scope in namespaces.Where(scope => kind.IsNamespaced || scope is null))
            {
                var informer = new OptionalInformer<MeshResource>(
                    api, kind.Api, scope, resource => changed(new Declaration(kind, resource)), time, logger);
                _informers.Add((kind, informer));
            }
        }

        Ready = Task.WhenAll(_informers.Select(one => one.Informer.Ready));
    }

    /// <summary>Completes when every kind is listed or known to be missing.</summary>
    public Task Ready { get; }

    public IEnumerable<Loop> Watches => _informers.Select(one => new Loop($"watch of {one.Kind.Name}", one.Informer.RunAsync));

    /// <summary>Whether the absence of a resource from the cache means anything.</summary>
    public bool Covers(ResourceKind kind, string inNamespace) =>
        _informers.Exists(one => one.Kind == kind && (one.Informer.Namespace ?? inNamespace) == inNamespace && one.Informer.IsListed);

    /// <summary>In the order of <see cref="ResourceKind.All"/>.</summary>
    public Declaration[] Snapshot() =>
    [
        .. _informers.SelectMany(
            one => one.Informer.Snapshot(), (one, cached) => new Declaration(one.Kind, cached.Resource, cached.DecodeError)),
    ];
}
