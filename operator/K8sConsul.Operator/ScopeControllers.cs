using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Controllers.Election;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Loops;
using K8sConsul.Operator.ConfigEntries;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Reconcilers;
using K8sConsul.Operator.Snapshots;

namespace K8sConsul.Operator;

/// <summary>The informers and controllers of one namespace, or of all. A namespace that cannot be read blocks no other.</summary>
public sealed class ScopeControllers
{
    /// <summary><see cref="AgentWatches"/> follows the others.</summary>
    private const string PodsExceptAgents = $"{ClusterLayout.ClusterLabel},{ClusterLayout.ComponentLabel}!=client";

    private readonly KubeApi _api;
    private readonly string? _namespace;
    private readonly TimeProvider _time;
    private readonly ILoggerFactory _loggers;
    private readonly EventRecorder _events;
    private readonly EntityClaims _claims;
    private readonly Informer<ConsulBackup> _backups;
    private readonly Informer<V1Service> _services;
    private volatile AgentWatches? _agents;

    /// <param name="inNamespace">Null: all namespaces.</param>
    public ScopeControllers(KubeApi api, string? inNamespace, TimeProvider time, ILoggerFactory loggers)
    {
        (_api, _namespace, _time, _loggers) = (api, inNamespace, time, loggers);
        _events = new EventRecorder(api, OperatorIdentity.Name, time, loggers.CreateLogger("events"));
        _claims = new EntityClaims(api, OperatorIdentity.Name, time);
        _backups = InformerOf(ConsulBackup.Resource);
        Clusters = InformerOf(ConsulCluster.Resource);
        api.Cache.Follow(ConsulCluster.Resource, inNamespace, Clusters);
        _services = Followed(KubeResources.Services, ClusterLayout.ClusterLabel);
    }

    /// <summary>Every replica runs this informer, because its first list decides readiness.</summary>
    public Informer<ConsulCluster> Clusters { get; }

    public IEnumerable<ConsulCluster> OwnClusters => Owned(Clusters);

    /// <summary>The backups of this installation; none in a replica that does not lead.</summary>
    public IEnumerable<ConsulBackup> Backups => Owned(_backups);

    /// <summary>Of the whole Kubernetes cluster. Null with namespaced RBAC.</summary>
    public Informer<V1Namespace>? Namespaces { get; init; }

    /// <summary>See <see cref="AgentWatches.Latest"/>. None in a replica that does not lead.</summary>
    internal IEnumerable<IEnumerable<V1Pod>> AgentPods => _agents?.Latest ?? [];

    /// <inheritdoc cref="OutcomeExchange.GatewayWarnings"/>
    internal Func<ConsulCluster, IEnumerable<(string Subject, string Text)>> GatewayWarnings { get; set; } = static _ => [];

    /// <summary>They run in every replica, because each of them serves the webhook.</summary>
    public IEnumerable<Loop> Watches() =>
    [
        Clusters.Loop,
        _services.Loop,
        Followed(NamespacePolicies.LimitRanges, labels: null).Loop,
        Followed(NamespacePolicies.Quotas, labels: null, NamespacePolicies.HasSameRules).Loop,
    ];

    /// <summary>Runs while this replica holds the Lease. It may be called only once, because it adds handlers to informers.</summary>
    /// <param name="clusters">Those of this installation, in all scopes.</param>
    public async Task RunAsync(
        string image,
        Platform platform,
        Func<IEnumerable<ConsulCluster>> clusters,
        Func<MeshClaims> claims,
        LoopOwner loops,
        CancellationToken stop)
    {
        using var consul = new ConsulGateway(_loggers.CreateLogger<ConsulGateway>(), _time);
        await using var notes = new NoteWriter(() => _backups.Objects.Values, consul.TellAsync, _time);
        await using var agents = new AgentWatches(_api, loops, _time, _loggers.CreateLogger(KubeResources.Pods.Plural));
        _agents = agents;
        var controller = new ClusterController(_api, consul, _events, notes, image, _time, _loggers.CreateLogger<ClusterController>())
        {
            Platform = platform,
            Clusters = clusters,
            Claims = claims,
            AgentWatches = agents,
            Outcomes = new OutcomeExchange(consul, _time, _loggers.CreateLogger<OutcomeExchange>()) { GatewayWarnings = GatewayWarnings },
        };
        var deletions = new NamespaceDeletionWatcher(_api, () => OwnClusters, _time, _loggers.CreateLogger("namespaces"));
        Informer<ConsulRestore> restores = InformerOf(ConsulRestore.Resource);
        using EntityHost<ConsulCluster> clusterHost = HostOf(ConsulCluster.Resource, Clusters, controller, controller);
        using EntityHost<ConsulBackup> backupHost =
            HostOf(ConsulBackup.Resource, _backups, new BackupController(_api, _events, image, platform, _time));
        using EntityHost<ConsulRestore> restoreHost =
            HostOf(ConsulRestore.Resource, restores, new RestoreController(_api, _events, image, platform, _time));
        agents.Changed = clusterHost.WakeSoon;
        Waking(_services, clusterHost);
        Namespaces?.Changed += change => WakeMeshes(change, clusterHost);
        Informer<V1PersistentVolumeClaim> volumes = Followed(KubeResources.PersistentVolumeClaims, $"{ClusterLayout.NameLabel}=consul");
        volumes.Changed += change => WakeForDeletedClaim(change, clusterHost);
        Loop[] parts =
        [
            Waking(Followed(KubeResources.Pods, PodsExceptAgents), clusterHost).Loop,
            Waking(Followed(KubeResources.StatefulSets, ClusterLayout.ClusterLabel), clusterHost).Loop,
            Waking(Followed(KubeResources.DaemonSets, ClusterLayout.ClusterLabel), clusterHost).Loop,
            Waking(Followed(KubeResources.Deployments, ClusterLayout.ClusterLabel), clusterHost).Loop,
            Followed(KubeResources.ConfigMaps, ClusterLayout.ClusterLabel).Loop,
            volumes.Loop,
            _backups.Loop,
            restores.Loop,
            new("deletion of namespaces", deletions.RunAsync),
            clusterHost.LoopFor(loops),
            backupHost.LoopFor(loops),
            restoreHost.LoopFor(loops),
        ];
        await loops.RunAsync(parts, stop).ConfigureAwait(false);
    }

    /// <summary>Includes the metadata of those that have never been readable.</summary>
    private IEnumerable<T> Owned<T>(Informer<T> informer)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        informer.Objects.Values
            .UnionBy(informer.Unreadable.Values.Select(unreadable => unreadable.Stub), entity => ObjectKey.Of(entity))
            .Where(entity => _claims.Owns(entity.Metadata));

    /// <summary>Reconciles a cluster when one of its parts changes.</summary>
    private static Informer<T> Waking<T>(Informer<T> parts, EntityHost<ConsulCluster> host)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        parts.Changed += change =>
        {
            if ((change.After ?? change.Before!).Metadata.Label(ClusterLayout.ClusterLabel) is { } cluster)
            {
                host.Wake(new ObjectKey(change.Key.Namespace, cluster));
            }
        };
        return parts;
    }

    /// <summary>Anyone can give a large object our label, so an informer keeps only what identifies a version and its cluster.</summary>
    private static T VersionOf<T>(T entity)
        where T : class, IKubernetesObject<V1ObjectMeta>, new() =>
        new() { Metadata = Projections.Identity(entity.Metadata, ClusterLayout.ClusterLabel) };

    /// <summary>A pod that is created together with its namespace cannot start before the CA bundle is there.</summary>
    private void WakeMeshes(ObjectChange<V1Namespace> change, EntityHost<ConsulCluster> host)
    {
        if (change.Before is null)
        {
            foreach (ConsulCluster cluster in OwnClusters.Where(cluster => cluster.Spec.Mesh is { Enabled: true }))
            {
                host.Wake(ObjectKey.Of(cluster));
            }
        }
    }

    /// <summary>A claim lacks the label of its cluster, so all clusters of its namespace are reconciled.</summary>
    private void WakeForDeletedClaim(ObjectChange<V1PersistentVolumeClaim> change, EntityHost<ConsulCluster> host)
    {
        if (change.After?.Metadata.DeletionTimestamp is not null)
        {
            foreach (ConsulCluster cluster in OwnClusters.Where(cluster => cluster.Namespace() == change.Key.Namespace))
            {
                host.Wake(ObjectKey.Of(cluster));
            }
        }
    }

    /// <summary>An informer that lets the cache keep its kind. Without the right to list the kind, reads go to the API server.</summary>
    private Informer<T> Followed<T>(KubeResource<T> resource, string? labels, Func<T, T, bool>? isSame = null)
        where T : class, IKubernetesObject<V1ObjectMeta>, new()
    {
        ILogger logger = _loggers.CreateLogger(resource.Plural);
        var source = new OptionalSource<T>(_api, resource, _namespace, new(labels), _time, logger);
        var informer = new Informer<T>(source, _time, logger) { Reduce = isSame is null ? VersionOf : Projections.Trimmed };
        _api.Cache.Follow(resource, _namespace, informer, isSame);
        return informer;
    }

    private Informer<T> InformerOf<T>(KubeResource<T> resource)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        new(new KubeSource<T>(_api, resource, _namespace, Selection.All, Random.Shared), _time, _loggers.CreateLogger(resource.Plural));

    private EntityHost<T> HostOf<T>(KubeResource<T> kind, Informer<T> informer, IController<T> controller, IFinalizer<T>? finalizer = null)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        new(_api, kind, informer, controller, finalizer, _time, _loggers.CreateLogger("reconcile")) { Events = _events, Claims = _claims };
}
