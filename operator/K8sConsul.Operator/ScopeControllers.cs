using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Controllers.Election;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Snapshots;

namespace K8sConsul.Operator;

/// <summary>The informers and controllers of one namespace, or of all. A namespace that cannot be read blocks no other.</summary>
public sealed class ScopeControllers
{
    private readonly KubeApi _api;
    private readonly string? _namespace;
    private readonly TimeProvider _time;
    private readonly ILoggerFactory _loggers;
    private readonly EventRecorder _events;
    private readonly EntityClaims _claims;
    private readonly Informer<ConsulBackup> _backups;

    /// <param name="inNamespace">Null: all namespaces.</param>
    public ScopeControllers(KubeApi api, string? inNamespace, TimeProvider time, ILoggerFactory loggers)
    {
        (_api, _namespace, _time, _loggers) = (api, inNamespace, time, loggers);
        _events = new EventRecorder(api, OperatorIdentity.Name, time, loggers.CreateLogger("events"));
        _claims = new EntityClaims(api, OperatorIdentity.Name, time);
        _backups = InformerOf(ConsulBackup.Resource);
        Clusters = InformerOf(ConsulCluster.Resource);
    }

    /// <summary>Every replica runs this informer, because its first list decides readiness.</summary>
    public Informer<ConsulCluster> Clusters { get; }

    public IEnumerable<ConsulCluster> OwnClusters => Owned(Clusters);

    /// <summary>The backups of this installation; none in a replica that does not lead.</summary>
    public IEnumerable<ConsulBackup> Backups => Owned(_backups);

    /// <summary>Runs while this replica holds the Lease.</summary>
    /// <param name="clusters">Those of this installation, in all scopes.</param>
    public async Task RunAsync(string image, Platform platform, Func<IEnumerable<ConsulCluster>> clusters, CancellationToken stop)
    {
        using var consul = new ConsulGateway(_loggers.CreateLogger<ConsulGateway>());
        await using var notes = new NoteWriter(() => _backups.Objects.Values, consul.TellAsync, _time);
        var controller = new ClusterController(_api, consul, _events, notes, image, _time, _loggers.CreateLogger<ClusterController>())
        {
            Platform = platform,
            Clusters = clusters,
        };
        var deletions = new NamespaceDeletionWatcher(_api, () => OwnClusters, _time, _loggers.CreateLogger("namespaces"));
        Informer<ConsulRestore> restores = InformerOf(ConsulRestore.Resource);
        using EntityHost<ConsulCluster> clusterHost = HostOf(ConsulCluster.Resource, Clusters, controller, controller);
        using EntityHost<ConsulBackup> backupHost =
            HostOf(ConsulBackup.Resource, _backups, new BackupController(_api, _events, image, _time));
        using EntityHost<ConsulRestore> restoreHost =
            HostOf(ConsulRestore.Resource, restores, new RestoreController(_api, _events, image, _time));
        await Task.WhenAll(
            WatchPartsAsync(KubeResources.Pods, clusterHost, stop),
            WatchPartsAsync(KubeResources.StatefulSets, clusterHost, stop),
            _backups.RunAsync(stop),
            restores.RunAsync(stop),
            deletions.RunAsync(stop),
            clusterHost.RunAsync(stop),
            backupHost.RunAsync(stop),
            restoreHost.RunAsync(stop)).ConfigureAwait(false);
    }

    /// <summary>Includes the metadata of those that have never been readable.</summary>
    private IEnumerable<T> Owned<T>(Informer<T> informer)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        informer.Objects.Values
            .UnionBy(informer.Unreadable.Values.Select(unreadable => unreadable.Stub), entity => ObjectKey.Of(entity))
            .Where(entity => _claims.Owns(entity.Metadata));

    /// <summary>Reconciles a cluster when one of its parts changes.</summary>
    private Task WatchPartsAsync<T>(KubeResource<T> resource, EntityHost<ConsulCluster> host, CancellationToken stop)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        Informer<T> parts = InformerOf(resource, ClusterLayout.ClusterLabel);
        parts.Changed = change =>
        {
            if ((change.After ?? change.Before!).Metadata.Label(ClusterLayout.ClusterLabel) is { } cluster)
            {
                host.Wake(new ObjectKey(change.Key.Namespace, cluster));
            }
        };
        return parts.RunAsync(stop);
    }

    private Informer<T> InformerOf<T>(KubeResource<T> resource, string? labels = null)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        new(new KubeSource<T>(_api, resource, _namespace, new(labels), Random.Shared), _time, _loggers.CreateLogger(resource.Plural));

    private EntityHost<T> HostOf<T>(KubeResource<T> kind, Informer<T> informer, IController<T> controller, IFinalizer<T>? finalizer = null)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        new(_api, kind, informer, controller, finalizer, _time, _loggers.CreateLogger("reconcile")) { Events = _events, Claims = _claims };
}
