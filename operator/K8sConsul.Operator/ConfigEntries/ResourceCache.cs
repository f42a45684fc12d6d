using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Entities;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>The resources of all kinds in all watched namespaces.</summary>
internal sealed class ResourceCache
{
    private readonly List<(ResourceKind Kind, string? Namespace, Informer<MeshResource> Informer)> _informers = [];

    /// <param name="namespaces">Null stands for all.</param>
    /// <param name="changed">Called for every change but one of a status.</param>
    public ResourceCache(KubeApi api, IReadOnlyList<string?> namespaces, Action changed, TimeProvider time, ILoggerFactory loggers)
    {
        List<Task> lists = [];
        foreach (ResourceKind kind in ResourceKind.All)
        {
            ILogger logger = loggers.CreateLogger(kind.Plural);
            foreach (string? scope in namespaces.Where(scope => kind.IsNamespaced || scope is null))
            {
                var source = new OptionalSource<MeshResource>(
                    new KubeSource<MeshResource>(api, kind.Api, scope, Selection.All, Random.Shared), time, logger);
                var informer = new Informer<MeshResource>(source, time, logger) { Changed = OnChanged };
                _informers.Add((kind, scope, informer));
                lists.Add(Task.WhenAny(informer.Synced, source.Missing));
            }
        }

        Ready = Task.WhenAll(lists);

        void OnChanged(ObjectChange<MeshResource> change)
        {
            if (change is not { Before: { } before, After: { } after } || !IsStatusOnly(before.Metadata, after.Metadata))
            {
                changed();
            }
        }
    }

    /// <summary>Completes when every kind is listed or known to be missing.</summary>
    public Task Ready { get; }

    public Task RunAsync(CancellationToken stop) => Task.WhenAll(_informers.Select(one => one.Informer.RunAsync(stop)));

    /// <summary>Whether the absence of a resource from the cache means anything.</summary>
    public bool Covers(ResourceKind kind, string inNamespace) =>
        _informers.Exists(one => one.Kind == kind && (one.Namespace ?? inNamespace) == inNamespace && one.Informer.Synced.IsCompleted);

    /// <summary>In the order of <see cref="ResourceKind.All"/>.</summary>
    public Declaration[] Snapshot() =>
    [
        .. _informers.SelectMany(one => one.Informer.Unreadable.Values
            .Select(unreadable => new Declaration(one.Kind, unreadable.Stub, unreadable.Error))
            .UnionBy(one.Informer.Objects.Values.Select(resource => new Declaration(one.Kind, resource)), declaration => declaration.Key)),
    ];

    private static bool IsStatusOnly(V1ObjectMeta before, V1ObjectMeta after) =>
        (before.Uid, before.Generation, before.DeletionTimestamp) == (after.Uid, after.Generation, after.DeletionTimestamp)
        && (before.Annotations?.AsEnumerable() ?? []).SequenceEqual(after.Annotations?.AsEnumerable() ?? []);
}
