using K8sConsul.State.Records;

namespace K8sConsul.State;

/// <summary>
/// The checks of each service, by status. A check of an instance counts for the instance's service, and a sidecar's check also for the
/// sidecar's destination. A check of a node counts once for each instance on the node.
/// </summary>
/// <remarks>A pair of an instance and a check is counted while both exist, so they may come and go in any order.</remarks>
internal static class ServiceCheckTally
{
    public static void OnServiceChanged(TableEdits edits, ServiceRecord? before, ServiceRecord? after)
    {
        if (before is not null && after is not null && before.Service == after.Service && DestinationOf(before) == DestinationOf(after))
        {
            return;
        }

        CountChecksOf(edits, after, +1);
        CountChecksOf(edits, before, -1);
    }

    public static void OnCheckChanged(TableEdits edits, CheckRecord? before, CheckRecord? after)
    {
        if (before is not null && after is not null && before.Status == after.Status && before.ServiceId == after.ServiceId)
        {
            return;
        }

        CountForInstances(edits, after, +1);
        CountForInstances(edits, before, -1);
    }

    private static void CountChecksOf(TableEdits edits, ServiceRecord? instance, int change)
    {
        if (instance is null)
        {
            return;
        }

        foreach (string serviceId in (ReadOnlySpan<string>)(instance.Id.Length == 0 ? [string.Empty] : [string.Empty, instance.Id]))
        {
            foreach (CheckRecord check in edits.Prefix(Schema.ChecksByService, TableKey.Under(instance.Node, serviceId)))
            {
                Count(edits, instance, check, change);
            }
        }
    }

    private static void CountForInstances(TableEdits edits, CheckRecord? check, int change)
    {
        if (check is null)
        {
            return;
        }

        if (check.ServiceId.Length == 0)
        {
            foreach (ServiceRecord instance in edits.Prefix(Schema.Services, TableKey.Under(check.Node)))
            {
                Count(edits, instance, check, change);
            }
        }
        else if (edits.Get(Schema.Services, new(check.Node, check.ServiceId)) is { } instance)
        {
            Count(edits, instance, check, change);
        }
    }

    private static void Count(TableEdits edits, ServiceRecord instance, CheckRecord check, int change)
    {
        // A prefix also finds the names that go on with a NUL character. Their lengths tell them apart.
        bool isOfNode = check.ServiceId.Length == 0;
        bool belongs = check.Node.Length == instance.Node.Length && (isOfNode || check.ServiceId.Length == instance.Id.Length);
        if (!belongs || !CheckStatus.IsKnown(check.Status))
        {
            return;
        }

        edits.Count(Schema.Derived.ServiceChecks, (instance.Service, check.Status), change);
        if (!isOfNode && DestinationOf(instance) is { } destination)
        {
            edits.Count(Schema.Derived.ServiceChecks, (destination, check.Status), change);
        }
    }

    private static string? DestinationOf(ServiceRecord instance) =>
        instance.Kind == "connect-proxy" ? instance.Proxy?.DestinationServiceName : null;
}
