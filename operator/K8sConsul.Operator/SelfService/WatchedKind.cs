using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Entities;
using K8sConsul.Operator.ConfigEntries;

namespace K8sConsul.Operator.SelfService;

/// <summary>The resources of one kind in one namespace, or in all. Its CRD or the operator's right to it may be missing.</summary>
internal interface IWatchedKind
{
    string Kind { get; }

    /// <summary>Null stands for all.</summary>
    string? Namespace { get; }

    /// <summary>Completes when the kind is listed or known to be missing.</summary>
    Task Ready { get; }

    /// <summary>Whether the absence of a resource means anything.</summary>
    bool IsListed { get; }

    IEnumerable<Declared> Snapshot();

    Task RunAsync(CancellationToken cancellationToken);

    /// <returns>The new resource version.</returns>
    Task<string> PatchAsync(ObjectKey key, JsonObject patch, string? subresource, CancellationToken cancellationToken);
}

internal sealed class WatchedKind<T> : IWatchedKind
    where T : class, IConsulResource
{
    private readonly KubeApi _api;
    private readonly KubeResource<T> _resource;
    private readonly Informer<T> _informer;

    /// <param name="changed">Called when a resource appears, disappears or has a new spec.</param>
    public WatchedKind(KubeApi api, KubeResource<T> resource, string? inNamespace, Action changed, TimeProvider time, ILogger logger)
    {
        (_api, _resource, Namespace) = (api, resource, inNamespace);
        var source = new OptionalSource<T>(new KubeSource<T>(api, resource, inNamespace, Selection.All, Random.Shared), time, logger);
        _informer = new Informer<T>(source, time, logger) { Changed = OnChanged, UnreadableChanged = _ => changed() };
        Ready = Task.WhenAny(_informer.Synced, source.Missing);

        void OnChanged(ObjectChange<T> change)
        {
            if (Identity(change.Before?.Metadata) != Identity(change.After?.Metadata))
            {
                changed();
            }
        }

        static (string?, long?, DateTime?) Identity(V1ObjectMeta? metadata) =>
            (metadata?.Uid, metadata?.Generation, metadata?.DeletionTimestamp);
    }

    public string Kind => _resource.Kind;

    public string? Namespace { get; }

    public Task Ready { get; }

    public bool IsListed => _informer.Synced.IsCompleted;

    public IEnumerable<Declared> Snapshot() => _informer.Unreadable.Values
        .Select(unreadable => new Declared(this, unreadable.Stub, unreadable.Error))
        .UnionBy(_informer.Objects.Values.Select(resource => new Declared(this, resource)), declared => declared.Key);

    public Task RunAsync(CancellationToken cancellationToken) => _informer.RunAsync(cancellationToken);

    public async Task<string> PatchAsync(ObjectKey key, JsonObject patch, string? subresource, CancellationToken cancellationToken) =>
        (await _api.MergeAsync(_resource, key.Namespace, key.Name, patch, cancellationToken, subresource)).Metadata.ResourceVersion;
}
