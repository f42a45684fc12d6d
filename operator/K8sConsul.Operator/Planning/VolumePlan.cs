namespace K8sConsul.Operator.Planning;

/// <summary>Decides how the servers' claims follow the storage settings. It stops no server and deletes no data.</summary>
public static class VolumePlan
{
    /// <returns>Null: there is nothing to do.</returns>
    public static Step? Next(Wanted wanted, Observed observed)
    {
        // A recovery is recorded only in the StatefulSet.
        if (observed.Replicas is null || observed.IsTerminating || observed.IsRecovering)
        {
            return null;
        }

        // The template first: where volumes cannot grow, a replaced server still gets the new size.
        if (HasOutdatedTemplate(wanted, observed) && !KeepsStatefulSet(observed))
        {
            return new ReplaceStatefulSet("the StatefulSet is recreated with a new claim template; its pods keep running");
        }

        Volume? small = InUse(observed).FirstOrDefault(volume => volume.Size < wanted.VolumeSize);
        return small is null ? null : new GrowVolume(small.Claim, wanted.VolumeSize);
    }

    public static bool HasOutdatedTemplate(Wanted wanted, Observed observed) => observed.VolumeTemplateSize != wanted.VolumeSize
        || observed.VolumeTemplateClass != wanted.StorageClass || observed.HasOutdatedVolumeLabels;

    /// <summary>The state of a rollout is stored only in the StatefulSet.</summary>
    public static bool KeepsStatefulSet(Observed observed) => observed.Rollout is not (null or { Reach: Reach.All, IsProven: true });

    /// <summary>Unbound claims are immutable. They are deleted while no StatefulSet can create them from the old template.</summary>
    public static Step? BeforeCreation(Wanted wanted, Observed observed) => observed.Volumes
        .Where(volume => volume is { IsUnbound: true, IsForeign: false, IsDeleting: false })
        .Where(volume => volume.Size != wanted.VolumeSize || volume.Class != wanted.StorageClass)
        .Select(volume => new DiscardClaim(volume.Claim))
        .FirstOrDefault();

    /// <summary>The first volume that would have to shrink or to change its class, or null.</summary>
    public static Volume? Mismatched(Wanted wanted, Observed observed) => InUse(observed)
        .FirstOrDefault(volume => volume.Size > wanted.VolumeSize || (wanted.StorageClass is { } name && volume.Class != name));

    private static IEnumerable<Volume> InUse(Observed observed) => observed.Volumes
        .Where(volume => volume is { IsUnbound: false, IsForeign: false, IsDeleting: false } && volume.Number < observed.Replicas);
}
