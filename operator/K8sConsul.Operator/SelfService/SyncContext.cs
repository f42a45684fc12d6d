using System.Collections.Concurrent;
using k8s;
using k8s.Models;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.ConfigEntries;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.SelfService;

/// <summary>What the steps of one reconcile of one cluster share.</summary>
/// <param name="resources">Those of the cluster, the oldest first.</param>
/// <param name="listed">The kinds that were completely listed before <paramref name="resources"/> was taken.</param>
internal sealed class SyncContext(
    ClusterState state,
    string server,
    IConsulGateway consul,
    Declared[] resources,
    IWatchedKind[] listed,
    CancellationToken cancellationToken)
{
    private readonly HashSet<(string Kind, ObjectKey Key)> _declared =
        [.. resources.Where(declared => !declared.IsDeleting).Select(declared => (declared.Resource.Kind, declared.Key))];

    public required KubeApi Api { get; init; }

    public required ClusterMemory Memory { get; init; }

    /// <summary>The resources that belong to no cluster, for example after a mistake in <c>spec.cluster</c>.</summary>
    public IReadOnlyList<Declared> Unassigned { get; init; } = [];

    public IConsulGateway Consul => consul;

    /// <summary>The address of a server that responds.</summary>
    public string Server => server;

    public ClusterLayout Layout => state.Layout;

    public ConsulCluster Cluster => state.Cluster;

    public DateTime Now => state.Now;

    public CancellationToken CancellationToken => cancellationToken;

    /// <summary>For reads of policies, roles and global tokens. Their writes go to the primary datacenter, and a replica lags.</summary>
    public QueryOptions Primary => new() { Datacenter = Layout.Primary };

    /// <summary>Marks in a snapshot of another cluster that no resource has adopted.</summary>
    public HashSet<OwnerMark> Strangers { get; } = [];

    public Task<T> SendAsync<T>(ConsulRequest<T> request) => consul.SendAsync(server, request, cancellationToken);

    public IEnumerable<(Declared Declared, T Resource)> All<T>(bool withDeleting = false)
        where T : class, IConsulResource =>
        resources.Where(declared => declared.Resource is T && (withDeleting || !declared.IsDeleting))
            .Select(declared => (declared, (T)declared.Resource));

    /// <summary>Whether a resource may write a Secret or ConfigMap: its own, or an orphan that no other resource has written.</summary>
    /// <param name="writtenBy">Returns the name of the object in the status of a resource.</param>
    public bool MayWrite<T>(T resource, IKubernetesObject<V1ObjectMeta> found, Func<T, string?> writtenBy)
        where T : class, IConsulResource =>
        NamedObjects.IsOwnedBy(found, resource)
        || (NamedObjects.IsOrphan(found, resource) && !All<T>().Any(other => other.Resource != resource
            && other.Declared.Key.Namespace == found.Metadata.NamespaceProperty && writtenBy(other.Resource) == found.Metadata.Name));

    public AccessGrant GrantOf(Declared declared) => new(Cluster, declared.Key.Namespace);

    public OwnerMark MarkOf(Declared declared) => OwnerMark.Of(declared.Resource, Cluster);

    public bool IsDeclared(OwnerMark? mark) =>
        mark?.Datacenter == Cluster.Spec.Datacenter && _declared.Contains((mark.Kind, mark.Resource));

    /// <summary>Whether an object can be deleted because its resource is gone or has moved to another cluster.</summary>
    public bool IsAbandoned(OwnerMark? mark)
    {
        if (mark?.Datacenter != Cluster.Spec.Datacenter || IsDeclared(mark))
        {
            return false;
        }

        // Its resource may be yet to come, as while a Kubernetes cluster is being rebuilt.
        if (mark.ClusterUid != Cluster.Metadata.Uid)
        {
            Strangers.Add(mark);
            return false;
        }

        return Array.Exists(
            listed, kind => kind.Kind == mark.Kind && (kind.Namespace is null || kind.Namespace == mark.Resource.Namespace));
    }

    public Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> work) => ConcurrentWrites.ForEachAsync(items, work, cancellationToken);

    /// <summary>Runs the writes for one resource. Whatever one resource causes, the others go on.</summary>
    /// <exception cref="ConsulException">Consul does not respond, is busy or has no leader, which ends the reconcile.</exception>
    public async Task TryAsync(Declared declared, Func<Task> write)
    {
        try
        {
            await write();
        }
        catch (ConsulException refused) when (IsRefusal(refused))
        {
            declared.Fail(SyncResult.ConsulError, refused.Body);
        }
        catch (KubeApiException outdated) when (outdated.IsConflict)
        {
            // The copy in the cache was old. That is no fault of the resource, so its status stays until the next reconcile.
            declared.Observed = null;
        }
        catch (Exception failure) when (failure is not ConsulException && !cancellationToken.IsCancellationRequested)
        {
            declared.Fail((failure as ReconcileException)?.Reason ?? "ReconcileFailed", failure.Message);
        }
    }

    /// <summary>Whether Consul objects to this request, as opposed to being unavailable or busy.</summary>
    public static bool IsRefusal(ConsulException failure) =>
        failure.StatusCode is not (0 or 429) && failure.Code != RefusalCode.NoLeader;
}

/// <summary>What saves requests between the reconciles of one cluster. Losing it changes no result.</summary>
internal sealed class ClusterMemory(NamedObjects objects)
{
    public NamedObjects Objects => objects;

    /// <summary>The rules of policies by their hash, because Consul's list of policies has only the hash.</summary>
    public ConcurrentDictionary<string, string> PolicyRules { get; set; } = [];

    /// <summary>The prefixes of mirrors that are not read for a while, because they were too large or too slow.</summary>
    public ConcurrentDictionary<string, (DateTime Until, ReconcileException Cause)> PausedPrefixes { get; } = new(StringComparer.Ordinal);

    /// <summary>Called at the start of each reconcile.</summary>
    public void Expire(Declared[] resources, DateTime now)
    {
        objects.ForgetOldest(resources);

        // No more than are read at the same time, so that they delay a reconcile by one timeout, however many there are.
        IEnumerable<string> due = PausedPrefixes
            .Where(pause => pause.Value.Until <= now).OrderBy(pause => pause.Value.Until).Select(pause => pause.Key);
        foreach (string prefix in due.Take(ConcurrentWrites.Max))
        {
            PausedPrefixes.TryRemove(prefix, out _);
        }
    }
}
