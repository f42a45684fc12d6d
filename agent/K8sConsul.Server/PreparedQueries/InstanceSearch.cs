using K8sConsul.Api.Filtering;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.Reading;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.PreparedQueries;

/// <summary>Which instances of this datacenter a query finds, and their order.</summary>
internal static class InstanceSearch
{
    /// <summary>The node to sort from is brought to the first place if it is among so many.</summary>
    private const int SourceSoughtMax = 10;

    /// <summary>Instances that are well and have all that is asked for.</summary>
    /// <param name="view">What may be seen.</param>
    /// <param name="isConnect">Mesh-capable instances are wanted, whatever the query says.</param>
    public static HealthRecord[] Find(StateView view, PreparedQueryService wanted, bool isConnect)
    {
        IReadOnlyList<HealthRecord> instances = isConnect || wanted.Connect
            ? view.ConnectHealth(wanted.Service, watches: null).Instances
            : view.ServiceHealth(wanted.Service, watches: null).Instances;
        return Matching(instances, wanted);
    }

    public static HealthRecord[] Matching(IEnumerable<HealthRecord> instances, PreparedQueryService wanted)
    {
        // Prepared once, so that the time for an instance depends only on its own tags.
        IReadOnlyList<string> tags = wanted.Tags ?? [];
        string[] required = Tags.Distinct([.. tags.Where(static tag => !tag.StartsWith('!'))]);
        var excluded = new HashSet<string>(
            tags.Where(static tag => tag.StartsWith('!')).Select(static tag => tag[1..]), StringComparer.OrdinalIgnoreCase);
        return
        [
            .. instances.Where(instance => IsWell(instance, wanted)
                && HasMeta(instance.Node.Meta, wanted.NodeMeta)
                && HasMeta(instance.Service.Meta, wanted.ServiceMeta)
                && Tags.All(instance.Service, required)
                && !excluded.Overlaps(instance.Service.Tags)),
        ];
    }

    /// <summary>Nearest first; as they are where the source is null or its place unknown.</summary>
    public static HealthRecord[] SortFrom(StateSnapshot state, string? source, HealthRecord[] instances)
    {
        if (source is null)
        {
            return instances;
        }

        HealthRecord[] sorted = [.. NearSorting.Sort(state, source, instances, static instance => instance.Node.Node)];
        int own = Array.FindIndex(sorted, 0, Math.Min(sorted.Length, SourceSoughtMax), instance => string.Equals(instance.Node.Node, source, StringComparison.OrdinalIgnoreCase));
        if (own > 0)
        {
            (sorted[0], sorted[own]) = (sorted[own], sorted[0]);
        }

        return sorted;
    }

    private static bool IsWell(HealthRecord instance, PreparedQueryService wanted)
    {
        foreach (CheckRecord check in instance.Checks)
        {
            bool isBad = wanted.OnlyPassing
                ? !string.Equals(check.Status, CheckStatus.Passing, StringComparison.Ordinal)
                : string.Equals(check.Status, CheckStatus.Critical, StringComparison.Ordinal);
            if (isBad && wanted.IgnoreCheckIds?.Contains(check.CheckId, StringComparer.Ordinal) != true)
            {
                return false;
            }
        }

        return true;
    }

    private static bool HasMeta(StringMap? present, StringMap? wanted)
    {
        foreach ((string key, string value) in wanted ?? StringMap.Empty)
        {
            if (present is null || !present.TryGet(key, out string? own) || !string.Equals(own, value, StringComparison.Ordinal))
            {
                return false;
            }
        }

        return true;
    }
}
