using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Mesh;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>Reconciles all resources of a cluster together, because their entries depend on each other.</summary>
internal sealed class ResourceReconciler(
    KubeApi api, ConsulGateway consul, ResourceCache cache, EventRecorder events, TimeProvider time, ILogger logger)
{
    private readonly ClusterReader _reader = new(api, consul, time) { ReadsAgentPods = false };
    private readonly SyncStatus _status = new(api, events, time, logger);

    /// <returns>The number of the cluster's resources that are not synced.</returns>
    public async Task<int> ReconcileAsync(
        ConsulCluster cluster, ConsulCluster[] clusters, MeshClaims claims, CancellationToken cancellation)
    {
        Declaration[] own = [.. cache.Snapshot().Where(one => ResourceRules.ClusterOf(one, clusters, claims) == cluster)];
        foreach (Declaration deleting in own.Where(one => one.IsDeleting))
        {
            await _status.RemoveFinalizerAsync(deleting, cancellation);
        }

        Dictionary<Declaration, SyncResult> results = ResourceRules.Refusals(own.Where(one => !one.IsDeleting), cluster);
        Declaration[] accepted = [.. own.Where(one => !one.IsDeleting && !results.ContainsKey(one))];
        try
        {
            await SyncAsync(cluster, accepted, results, cancellation);
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            // An outage does not undo what was written, but it leaves the state of a peering unknown.
            bool Stands(Declaration one) => !one.Kind.IsPeering && SyncStatus.WasSynced(one, cluster) && SyncStatus.IsCurrent(one);
            foreach (Declaration pending in accepted.Where(one => !Stands(one)))
            {
                results.TryAdd(pending, new SyncResult(SyncResult.ConsulError, failure.Message));
            }

            MarkMismatches(results, cluster);
            await ReportAsync(results, cancellation);
            throw;
        }

        MarkMismatches(results, cluster);
        await ReportAsync(results, cancellation);
        return results.Values.Count(result => !result.IsSynced);
    }

    /// <summary>Reports the resources that belong to no cluster, except those that consul-k8s may be managing.</summary>
    public Task ReportUnassignedAsync(ConsulCluster[] clusters, MeshClaims claims, CancellationToken cancellation)
    {
        IEnumerable<Declaration> unassigned =
            cache.Snapshot().Where(one => !SyncStatus.HasFinalizer(one) && ResourceRules.ClusterOf(one, clusters, claims) is null);
        return ReportAsync(unassigned.ToDictionary(one => one, one => ResourceRules.WhyUnassigned(one, clusters, claims)), cancellation);
    }

    /// <summary>It must follow the stores' work, because <see cref="IsAbandonedAsync"/> asks only whether an entry is stored.</summary>
    private static void MarkMismatches(Dictionary<Declaration, SyncResult> results, ConsulCluster cluster)
    {
        Declaration[] synced = [.. results.Keys.Where(one => results[one].IsSynced)];
        Declaration? mesh = Array.Find(synced, one => one.Kind.EntryKind == ConfigEntryKinds.Mesh);
        foreach (Declaration stored in synced)
        {
            SyncResult result = GatewayEntryCheck.FindMismatch(stored, cluster) ?? results[stored];
            results[stored] = result with { Warning = ResourceWarnings.Of(stored, mesh) };
        }
    }

    private async Task SyncAsync(
        ConsulCluster cluster, Declaration[] accepted, Dictionary<Declaration, SyncResult> results, CancellationToken cancellation)
    {
        ClusterState state = await _reader.ReadAsync(cluster, Platform.Default, isCached: true, cancellation);
        string server = state.Consul?.Address ?? throw new ConsulException(
            $"the ConsulCluster {ObjectKey.Of(cluster)} {(state.Observed.IsDenied ? "rejects the operator's token" : "has no leader")}");
        var peerings = new PeeringStore(api, consul, server, state);
        (IResourceStore Store, bool IsUsed)[] stores =
        [
            (new EntryStore(consul, server, cluster), MeshChoice.HasMesh(cluster)),
            (new RegistrationStore(consul, server, cluster), ResourceRules.TakesRegistrations(cluster)),
            (peerings, ResourceRules.TakesPeerings(cluster)),
        ];
        foreach ((IResourceStore store, _) in stores.Where(one => one.IsUsed))
        {
            var sync = new StoreSync(store, cluster, results, undeclared => IsAbandonedAsync(undeclared, results, cancellation));
            await sync.RunAsync(accepted, cancellation);
            foreach ((OwnedObject blocked, string reason) in sync.BlockedDeletions)
            {
                string message = $"\"{blocked.Target}\" of the {blocked.Kind.Name} {blocked.Owner} cannot be deleted yet: {reason}";
                await events.RecordAsync(cluster, "DeletionBlocked", message, isWarning: true, cancellation);
            }
        }

        foreach (Declaration declaration in accepted.Where(one => one.Kind.IsPeering))
        {
            results[declaration] = results[declaration] with { Peering = peerings.ConditionOf(declaration) };
        }
    }

    /// <summary>Deleting an intention can allow traffic, so it takes proof: the owner is deleted, or is synced to another target.</summary>
    private async Task<bool> IsAbandonedAsync(
        OwnedObject stored, Dictionary<Declaration, SyncResult> results, CancellationToken cancellation)
    {
        if (results.Keys.FirstOrDefault(one => one.Key == stored.Owner && one.Kind == stored.Kind) is { } owner)
        {
            return results[owner].IsSynced;
        }

        try
        {
            (string inNamespace, string name) = stored.Owner;
            return cache.Covers(stored.Kind, inNamespace)
                && await api.GetAsync(stored.Kind.Api, inNamespace, name, cancellation) is not { Metadata.DeletionTimestamp: null };
        }
        catch (Exception failure) when (failure is InvalidDataException or KubeApiException { IsForbidden: true })
        {
            // The resource exists but is unreadable, or the operator has lost its Role there.
            return false;
        }
    }

    private Task ReportAsync(Dictionary<Declaration, SyncResult> results, CancellationToken cancellation) =>
        ConcurrentWrites.ForEachAsync(results, one => _status.WriteAsync(one.Key, one.Value, cancellation), cancellation);
}
