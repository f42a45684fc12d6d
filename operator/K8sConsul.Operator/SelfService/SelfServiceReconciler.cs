using System.Collections.Concurrent;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Loops;
using K8sConsul.Operator.ConfigEntries;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.SelfService;

/// <summary>Reconciles all resources of a cluster together, because they refer to each other.</summary>
internal sealed class SelfServiceReconciler(
    KubeApi api, IConsulGateway consul, IReadOnlyList<IWatchedKind> kinds, TimeProvider time, ILogger logger)
{
    private readonly ClusterReader _reader = new(api, consul, time) { ReadsAgentPods = false };
    private readonly ConcurrentDictionary<ObjectKey, ClusterMemory> _memories = [];
    private readonly EventRecorder _events = new(api, OperatorIdentity.Name, time, logger);
    private readonly ItemGuard _deletions = new(logger, nameof(ConsulKeys));

    private StatusReporter Status => field ??= new StatusReporter(_events, time, logger);

    /// <returns>The number of the cluster's resources, and of those that are not synced.</returns>
    public async Task<(int All, int Unsynced)> ReconcileAsync(
        ConsulCluster cluster, ConsulCluster[] clusters, CancellationToken cancellationToken)
    {
        IWatchedKind[] listed = [.. kinds.Where(kind => kind.IsListed)];
        if (listed.Length == 0)
        {
            return (0, 0);
        }

        ILookup<ConsulCluster?, Declared> byCluster =
            listed.SelectMany(kind => kind.Snapshot()).ToLookup(declared => ClusterChoice.Of(declared.Resource, clusters));
        Declared[] own = [.. byCluster[cluster].OrderBy(declared => (declared.Resource.Metadata.CreationTimestamp, declared.Key))];
        try
        {
            await SyncAsync(cluster, own, [.. byCluster[null]], listed, cancellationToken);
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            // An outage does not undo what was written.
            foreach (Declared pending in own.Where(declared => declared.Observed is null && !StatusReporter.WasSynced(declared.Resource)))
            {
                pending.Fail(SyncResult.ConsulError, failure.Message);
            }

            await ReportAsync(own, cluster, cancellationToken);
            throw;
        }

        await ReportAsync(own, cluster, cancellationToken);
        return (own.Length, own.Count(declared => declared.Failure is not null));
    }

    /// <summary>Reports the resources that belong to no cluster, and lets their deletion finish.</summary>
    public async Task ReconcileUnassignedAsync(ConsulCluster[] clusters, string?[] listedScopes, CancellationToken cancellationToken)
    {
        foreach (Declared declared in kinds.SelectMany(kind => kind.Snapshot()))
        {
            if (ClusterChoice.Of(declared.Resource, clusters) is not null || ClusterChoice.IsOutOfSight(declared.Resource, listedScopes))
            {
                continue;
            }

            SyncResult why = ClusterChoice.WhyNone(declared.Resource, clusters);
            declared.Fail(why.Reason, why.Message);
            await Status.ReportAsync(declared, cluster: null, cancellationToken);
            if (declared is { IsDeleting: true, Resource: ConsulKeys })
            {
                await _deletions.TryAsync(
                    declared.Key.ToString(),
                    () => declared.SetFinalizerAsync(KeySync.Finalizer, isWanted: false, cancellationToken),
                    cancellationToken);
            }
        }
    }

    public void Forget(ObjectKey cluster) => _memories.TryRemove(cluster, out _);

    private async Task SyncAsync(
        ConsulCluster cluster, Declared[] own, Declared[] unassigned, IWatchedKind[] listed, CancellationToken cancellationToken)
    {
        ClusterState state = await _reader.ReadAsync(cluster, Platform.Default, isCached: true, cancellationToken);
        if (state.Consul is null && own.Length == 0)
        {
            // The status of the cluster reports that, and no resource is waiting.
            return;
        }

        string server = state.Consul?.Address ?? throw new ConsulException(
            $"the ConsulCluster {ObjectKey.Of(cluster)} {(state.Observed.IsDenied ? "rejects the operator's token" : "has no leader")}");
        ClusterMemory memory = _memories.GetOrAdd(ObjectKey.Of(cluster), _ => new ClusterMemory(new NamedObjects(api, time)));
        memory.Expire(own, state.Now);
        var context = new SyncContext(state, server, consul, own, listed, cancellationToken)
        {
            Api = api,
            Memory = memory,
            Unassigned = unassigned,
        };

        if (state.Token.Length > 0 && state.AclServer is not null)
        {
            await new AclSync(context).RunAsync();
        }
        else
        {
            foreach (Declared declared in own.Where(declared => declared.Resource is not (ConsulKeys or ConsulQuery)))
            {
                declared.Fail("AclsDisabled", $"this needs spec.acl.enabled in effect on all servers of {ObjectKey.Of(cluster)}");
            }
        }

        await new QuerySync(context).RunAsync();
        var retention = new RetentionSync(context, keys => ReportFirstRuleAsync(cluster, keys, cancellationToken));
        await retention.RunAsync();
        await new KeySync(context).RunAsync();
        retention.ReportFailures();
        if (context.Strangers.FirstOrDefault() is { } stranger)
        {
            string message = $"Consul has objects of {context.Strangers.Count} resources from another ConsulCluster, such as the "
                + $"{stranger.Kind} {stranger.Resource}. Apply those resources, or delete the objects in Consul";
            await _events.RecordAsync(cluster, "UnownedObjects", message, isWarning: true, cancellationToken);
        }
    }

    private async Task ReportFirstRuleAsync(ConsulCluster cluster, ConsulKeys keys, CancellationToken cancellationToken)
    {
        string message = $"The ConsulKeys {ObjectKey.Of(keys)} has turned on the history of keys. "
            + $"The servers of {ObjectKey.Of(cluster)} may be unable to go back to an earlier release";
        await _events.RecordAsync(cluster, "HistoryInUse", message, isWarning: false, cancellationToken);
        await _events.RecordAsync(keys, "HistoryInUse", message, isWarning: false, cancellationToken);
    }

    private Task ReportAsync(Declared[] resources, ConsulCluster cluster, CancellationToken cancellationToken) =>
        ConcurrentWrites.ForEachAsync(resources, declared => Status.ReportAsync(declared, cluster, cancellationToken), cancellationToken);
}
