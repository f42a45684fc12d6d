using K8sConsul.State.Records;

namespace K8sConsul.State;

/// <summary>
/// The checks of each service, by status. A check of an instance counts for the instance's service, and a sidecar's check also for the
/// sidecar's destination. A check of a node counts once for each instance on the node.
/// </summary>
/// <remarks>A pair of an instance and a check is counted while both exist, so they may come and go in any order.</remarks>
internal static class ServiceCheckTally
{
    /// <summary>The value and the leaf that release 2.3 keeps for each change of a count.</summary>
    private const int CountBytesInRelease23 = 128;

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

        // The removal of a node comes here for each of its instances, so the tally changes once for each status, not for each check.
        foreach (string serviceId in (ReadOnlySpan<string>)(instance.Id.Length == 0 ? [string.Empty] : [string.Empty, instance.Id]))
        {
            Dictionary<string, (CheckRecord Check, int Count)>? byStatus = null;
            foreach (CheckRecord check in edits.Prefix(Schema.ChecksByService, TableKey.Under(instance.Node, serviceId)))
            {
                if (Belongs(check, instance) && check.ServiceId.Length == serviceId.Length)
                {
                    byStatus ??= new(StringComparer.Ordinal);
                    byStatus[check.Status] = (check, byStatus.GetValueOrDefault(check.Status).Count + 1);
                }
            }

            foreach ((CheckRecord check, int count) in byStatus?.Values ?? Enumerable.Empty<(CheckRecord, int)>())
            {
                Count(edits, instance, check, change * count);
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
            CountForNode(edits, check, change);
        }
        else if (edits.Get(Schema.Services, new(check.Node, check.ServiceId)) is { } instance)
        {
            Count(edits, instance, check, change);
        }
    }

    /// <summary>The count of a service changes once for all its instances that follow each other.</summary>
    private static void CountForNode(TableEdits edits, CheckRecord check, int change)
    {
        ServiceRecord? first = null;
        int instances = 0;
        foreach (ServiceRecord instance in edits.Prefix(Schema.Services, TableKey.Under(check.Node)))
        {
            if (instance.Service == first?.Service && instance.Node.Length == first.Node.Length)
            {
                instances++;
                edits.Meter.HoldInRelease23(CountBytesInRelease23);
                edits.Meter.Step();
                continue;
            }

            if (first is not null)
            {
                Count(edits, first, check, change * instances);
            }

            first = instance;
            instances = 1;
        }

        if (first is not null)
        {
            Count(edits, first, check, change * instances);
        }
    }

    private static void Count(TableEdits edits, ServiceRecord instance, CheckRecord check, int change)
    {
        if (!Belongs(check, instance) || !CheckStatus.IsKnown(check.Status))
        {
            return;
        }

        edits.Count(Schema.Derived.ServiceChecks, (instance.Service, check.Status), change);
        if (check.ServiceId.Length > 0 && DestinationOf(instance) is { } destination)
        {
            edits.Count(Schema.Derived.ServiceChecks, (destination, check.Status), change);
        }
    }

    /// <summary>A prefix also finds the names that go on with a NUL character. Their lengths tell them apart.</summary>
    public static bool Belongs(CheckRecord check, ServiceRecord instance) =>
        check.Node.Length == instance.Node.Length && (check.ServiceId.Length == 0 || check.ServiceId.Length == instance.Id.Length);

    private static string? DestinationOf(ServiceRecord instance) =>
        instance.Kind == "connect-proxy" ? instance.Proxy?.DestinationServiceName : null;
}
