using K8sConsul.Controllers.Api;

namespace K8sConsul.Registrator.Sync.ToConsul;

/// <summary>The instances of the sync node, so that a change of one Service needs no look at the others. Pure.</summary>
/// <remarks>It assumes that each plan is carried out, except for what <see cref="NoteRefusal"/> is told.</remarks>
/// <param name="instances">As read from the catalog, by their IDs. This class changes them.</param>
internal sealed class KnownCatalog(Dictionary<string, KnownInstance> instances, string owner)
{
    /// <summary>What each Service wanted in its last plan. An ID contains a digest of its Service, so no two share one.</summary>
    private readonly Dictionary<ObjectKey, string[]> _idsByService = [];

    private readonly HashSet<ObjectKey> _unsettled = [];

    /// <summary>The Services with an instance that was refused or has another owner. They need another plan.</summary>
    public IReadOnlyCollection<ObjectKey> Unsettled => _unsettled;

    /// <param name="desired">None for a Service that is gone.</param>
    public CatalogPlan Plan(ObjectKey service, List<CatalogInstance> desired)
    {
        _idsByService.Remove(service, out string[]? former);
        IEnumerable<string> ids = desired.Select(static instance => instance.Id).Union(former ?? [], StringComparer.Ordinal);
        var plan = CatalogPlan.For(desired, ids.Select(id => instances.GetValueOrDefault(id)).OfType<KnownInstance>());
        foreach (CatalogInstance instance in plan.Register)
        {
            // The entry is removed first, so that its key and its value share one string.
            instances.Remove(instance.Id);
            instances.Add(instance.Id, KnownInstance.Of(instance, owner));
        }

        plan.Deregister.ForEach(id => instances.Remove(id));
        if (desired.Count > 0)
        {
            _idsByService.Add(service, [.. desired.Select(instance => instances[instance.Id].Id)]);
        }

        _unsettled.Remove(service);
        if (plan.Conflicts.Count > 0)
        {
            _unsettled.Add(service);
        }

        return plan;
    }

    /// <summary>A failed registration may still have had its effect, so the next plan writes the instance again, or removes it.</summary>
    public void NoteRefusal(ObjectKey service, string id)
    {
        instances[id] = instances[id] with { Fingerprint = KnownInstance.UnknownFingerprint };
        _unsettled.Add(service);
    }

    /// <summary>Keeps the instances of a Service that cannot be planned, until that Service is planned again.</summary>
    public void Keep(ObjectKey service, IEnumerable<string> ids) => _idsByService[service] = [.. ids];

    /// <summary>Call it after every Service has been planned.</summary>
    /// <returns>The IDs of the own instances that no Service wants, which are to be deregistered.</returns>
    public List<string> RemoveUnwanted()
    {
        var wanted = _idsByService.Values.SelectMany(static ids => ids).ToHashSet(StringComparer.Ordinal);
        List<string> unwanted = [.. instances.Values.Where(one => one.IsOwn && !wanted.Contains(one.Id)).Select(static one => one.Id)];
        unwanted.ForEach(id => instances.Remove(id));
        return unwanted;
    }
}
