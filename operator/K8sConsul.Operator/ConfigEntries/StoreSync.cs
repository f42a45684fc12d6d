using K8sConsul.Contracts.Client;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>Brings one store in line with its resources, in one reconcile.</summary>
/// <param name="results">Gets the result of each resource, also if a later request fails.</param>
/// <param name="isAbandonedAsync">Whether the owner of an object that nothing declares has given it up.</param>
internal sealed class StoreSync(
    IResourceStore store,
    ConsulCluster cluster,
    Dictionary<Declaration, SyncResult> results,
    Func<OwnedObject, Task<bool>> isAbandonedAsync)
{
    /// <summary>Deletions that Consul refused or that failed, with the reasons.</summary>
    public Dictionary<OwnedObject, string> BlockedDeletions { get; } = [];

    /// <exception cref="ConsulException">Consul cannot be read, or does not respond.</exception>
    public async Task RunAsync(IEnumerable<Declaration> declarations, CancellationToken cancellation)
    {
        Declaration[] own = [.. declarations.Where(one => store.Holds(one.Kind))];
        HashSet<(ResourceKind, string)> declared = [.. own.Select(one => (one.Kind, one.Target))];
        List<OwnedObject> owned = await store.LoadAsync(cancellation);
        var steps = new Queue<Func<Task<bool>>>();
        foreach (Declaration declaration in own)
        {
            steps.Enqueue(() => TryWriteAsync(declaration, cancellation));
        }

        foreach (OwnedObject undeclared in owned.Where(one => !declared.Contains((one.Kind, one.Target))))
        {
            steps.Enqueue(() => TryDeleteAsync(undeclared, cancellation));
        }

        // Entries depend on each other, so a step that Consul refuses is repeated until no other step has finished since.
        int refusedInRow = 0;
        while (refusedInRow < steps.Count)
        {
            Func<Task<bool>> step = steps.Dequeue();
            if (await step())
            {
                refusedInRow = 0;
            }
            else
            {
                refusedInRow++;
                steps.Enqueue(step);
            }
        }
    }

    private async Task<bool> TryWriteAsync(Declaration declaration, CancellationToken cancellation)
    {
        try
        {
            results[declaration] = SyncStatus.Success(declaration, cluster, await store.WriteAsync(declaration, cancellation));
        }
        catch (ConsulException refused) when (refused.StatusCode != 0)
        {
            results[declaration] = new SyncResult(SyncResult.ConsulError, refused.Body);
            return false;
        }
        catch (Exception failure) when (failure is not (ConsulException or OperationCanceledException))
        {
            // Whatever one spec causes, the other resources go on.
            results[declaration] = new SyncResult((failure as ReconcileException)?.Reason ?? "ReconcileFailed", failure.Message);
        }

        return true;
    }

    private async Task<bool> TryDeleteAsync(OwnedObject undeclared, CancellationToken cancellation)
    {
        try
        {
            BlockedDeletions.Remove(undeclared);
            if (await isAbandonedAsync(undeclared))
            {
                await undeclared.DeleteAsync(cancellation);
            }

            return true;
        }
        catch (ConsulException refused) when (refused.StatusCode != 0)
        {
            BlockedDeletions[undeclared] = refused.Body;
            return false;
        }
        catch (Exception failure) when (failure is not (ConsulException or OperationCanceledException))
        {
            // The object stays until a later reconcile, and the other steps go on.
            BlockedDeletions[undeclared] = failure.Message;
            return true;
        }
    }
}
