namespace K8sConsul.Registrator.Sync.ToConsul;

/// <summary>The writes that make the sync node's instances equal to the desired ones. Pure.</summary>
/// <param name="Register">Written first, so that a service whose instances are replaced always has some.</param>
/// <param name="RemoveChecks">IDs of checks whose instances stay and no longer have a readiness.</param>
/// <param name="Deregister">IDs of instances.</param>
/// <param name="Conflicts">Desired IDs that somebody else has registered. They are left alone.</param>
internal sealed record CatalogPlan(
    List<CatalogInstance> Register, List<string> RemoveChecks, List<string> Deregister, List<string> Conflicts)
{
    public static CatalogPlan For(IEnumerable<CatalogInstance> desired, IEnumerable<KnownInstance> observed)
    {
        var plan = new CatalogPlan([], [], [], []);
        var remaining = observed.ToDictionary(instance => instance.Id, StringComparer.Ordinal);
        foreach (CatalogInstance wanted in desired)
        {
            if (!remaining.Remove(wanted.Id, out KnownInstance? existing))
            {
                plan.Register.Add(wanted);
            }
            else if (!existing.IsOwn)
            {
                plan.Conflicts.Add(wanted.Id);
            }
            else if (!existing.Matches(wanted))
            {
                plan.Register.Add(wanted);
                if (wanted.IsReady is null && existing.IsReady is not null)
                {
                    plan.RemoveChecks.Add(CatalogInstance.CheckIdOf(existing.Id));
                }
            }
        }

        plan.Deregister.AddRange(remaining.Values.Where(instance => instance.IsOwn).Select(instance => instance.Id));
        return plan;
    }
}
