using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Timing;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>Caches the resources of one kind in one namespace, or in all. Its CRD or the operator's right to it may be missing.</summary>
internal sealed class OptionalInformer<T>
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    private readonly Informer<T> _informer;
    private readonly Action<T> _changed;

    /// <summary>The last known metadata of each resource that cannot be decoded. Only the informer's handlers use it.</summary>
    private readonly Dictionary<ObjectKey, T> _stubs = [];

    /// <param name="inNamespace">Null stands for all.</param>
    /// <param name="changed">
    /// Gets the old and the new version of a changed resource, because they may belong to different clusters. A change of only the status
    /// does not count.
    /// </param>
    public OptionalInformer(KubeApi api, KubeResource<T> kind, string? inNamespace, Action<T> changed, TimeProvider time, ILogger logger)
    {
        var source = new OptionalSource<T>(api, kind, inNamespace, Selection.All, time, logger);
        _changed = changed;
        _informer = new Informer<T>(source, time, logger)
        {
            Reduce = Projections.Trimmed,
            Changed = change => Report(change.Before, change.After),
            UnreadableChanged = ReportUnreadable,
        };
        Namespace = inNamespace;
        Ready = FirstTask.WaitAsync([_informer.Synced, source.Missing], CancellationToken.None);
    }

    /// <summary>Null stands for all.</summary>
    public string? Namespace { get; }

    /// <summary>Completes when the kind is listed or known to be missing.</summary>
    public Task Ready { get; }

    /// <summary>Whether the absence of a resource means anything.</summary>
    public bool IsListed => _informer.Synced.IsCompleted;

    /// <returns>Each resource, with the reason if only its metadata could be decoded.</returns>
    public IEnumerable<(T Resource, string? DecodeError)> Snapshot() => _informer.Unreadable.Values
        .Select(unreadable => (Resource: unreadable.Stub, DecodeError: (string?)unreadable.Error))
        .UnionBy(_informer.Objects.Values.Select(resource => (Resource: resource, DecodeError: (string?)null)), one => ObjectKey.Of(one.Resource));

    public Task RunAsync(CancellationToken cancellationToken) => _informer.RunAsync(cancellationToken);

    private static bool IsStatusOnly(V1ObjectMeta before, V1ObjectMeta after) =>
        (before.Uid, before.Generation, before.DeletionTimestamp) == (after.Uid, after.Generation, after.DeletionTimestamp)
        && (before.Annotations?.AsEnumerable() ?? []).SequenceEqual(after.Annotations?.AsEnumerable() ?? []);

    private void ReportUnreadable(ObjectKey key)
    {
        _stubs.Remove(key, out T? before);
        T? after = _informer.Unreadable.GetValueOrDefault(key)?.Stub;
        if (after is not null)
        {
            _stubs[key] = after;
        }

        Report(before, after);
    }

    private void Report(T? before, T? after)
    {
        if (before is not null && after is not null && IsStatusOnly(before.Metadata, after.Metadata))
        {
            return;
        }

        foreach (T version in new[] { before, after }.OfType<T>())
        {
            _changed(version);
        }
    }
}
