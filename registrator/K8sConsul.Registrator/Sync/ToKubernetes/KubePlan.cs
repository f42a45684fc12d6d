using k8s;
using k8s.Models;

namespace K8sConsul.Registrator.Sync.ToKubernetes;

/// <summary>The writes for the objects of one kind.</summary>
/// <param name="Conflicts">Desired names that somebody else's objects have. They are left alone.</param>
internal sealed record ObjectChanges<T>(List<T> Create, List<(T Existing, T Desired)> Update, List<T> Delete, List<string> Conflicts);

/// <summary>The writes that make the Services and EndpointSlices of a namespace equal to the desired ones. Pure.</summary>
internal sealed record KubePlan(ObjectChanges<V1Service> Services, ObjectChanges<V1EndpointSlice> Slices)
{
    public static KubePlan For(
        IReadOnlyCollection<ServiceObjects> desired,
        IReadOnlyCollection<V1Service> services,
        IEnumerable<V1EndpointSlice> slices,
        string owner)
    {
        ObjectChanges<V1Service> ofServices = Compare(desired.Select(one => one.Service), services, owner, Matches);

        // A cluster IP cannot change. Such a Service is deleted, and the next reconcile creates it.
        ofServices.Delete.AddRange(ofServices.Update.Where(ChangesType).Select(update => update.Existing));
        ofServices.Update.RemoveAll(ChangesType);

        // A slice attaches to a Service by name, so it waits until that Service is known to be ours.
        var owned = services.Where(one => IsOwned(one, owner)).Select(one => one.Name()).ToHashSet(StringComparer.Ordinal);
        IEnumerable<V1EndpointSlice> desiredSlices = desired.Where(one => owned.Contains(one.Service.Name())).SelectMany(one => one.Slices);
        return new KubePlan(ofServices, Compare(desiredSlices, slices, owner, Matches));
    }

    private static ObjectChanges<T> Compare<T>(IEnumerable<T> desired, IEnumerable<T> observed, string owner, Func<T, T, bool> matches)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var changes = new ObjectChanges<T>([], [], [], []);
        var remaining = observed.ToDictionary(one => one.Name(), StringComparer.Ordinal);
        foreach (T wanted in desired)
        {
            if (!remaining.Remove(wanted.Name(), out T? existing))
            {
                changes.Create.Add(wanted);
            }
            else if (!IsOwned(existing, owner))
            {
                changes.Conflicts.Add(wanted.Name());
            }
            else if (!matches(existing, wanted))
            {
                changes.Update.Add((existing, wanted));
            }
        }

        changes.Delete.AddRange(remaining.Values.Where(one => IsOwned(one, owner) && one.Metadata.DeletionTimestamp is null));
        return changes;
    }

    private static bool IsOwned(IKubernetesObject<V1ObjectMeta> entity, string owner) => entity.GetLabel(SyncResources.OwnerLabel) == owner;

    private static bool ChangesType((V1Service Existing, V1Service Desired) update) =>
        update.Existing.Spec.Type != update.Desired.Spec.Type;

    /// <summary>Ports that a user adds to an ExternalName Service stay: some ingress controllers need them.</summary>
    private static bool Matches(V1Service existing, V1Service desired) =>
        (existing.Spec.Type, existing.Spec.ExternalName) == (desired.Spec.Type, desired.Spec.ExternalName)
        && (desired.Spec.Type == "ExternalName" || Ports(existing).SequenceEqual(Ports(desired)));

    private static bool Matches(V1EndpointSlice existing, V1EndpointSlice desired) =>
        Ports(existing).SequenceEqual(Ports(desired)) && Endpoints(existing).SequenceEqual(Endpoints(desired));

    private static IEnumerable<(string, int)> Ports(V1Service service) => (service.Spec.Ports ?? []).Select(port => (port.Name, port.Port));

    private static IEnumerable<(string, int?)> Ports(V1EndpointSlice slice) => (slice.Ports ?? []).Select(port => (port.Name, port.Port));

    private static IEnumerable<(string, bool?)> Endpoints(V1EndpointSlice slice) =>
        (slice.Endpoints ?? []).Select(endpoint => (string.Join(',', endpoint.Addresses), endpoint.Conditions?.Ready));
}
