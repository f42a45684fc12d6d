using K8sConsul.Clustering.Sync;
using K8sConsul.Go;

namespace K8sConsul.Agent.Events;

/// <summary>Whom an event concerns. Who fires it writes the filters; each agent that hears of it looks at itself.</summary>
internal static class EventFilters
{
    /// <returns>What is wrong with the filters, in Consul's words; null for nothing.</returns>
    public static string? MistakeOf(UserEvent fired) =>
        fired.TagFilter.Length > 0 && fired.ServiceFilter.Length == 0 ? "Cannot provide tag filter without service filter"
        : MistakeOf("node", fired.NodeFilter) ?? MistakeOf("service", fired.ServiceFilter) ?? MistakeOf("tag", fired.TagFilter);

    /// <param name="fired">Its filters may come from an agent that did not look at them: one that cannot be read matches nothing.</param>
    /// <param name="node">Name of this agent.</param>
    /// <param name="local">Its services.</param>
    public static bool Concern(UserEvent fired, string node, LocalSnapshot local)
    {
        if (!TryCompile(fired.NodeFilter, out GoRegex? nodes)
            || !TryCompile(fired.ServiceFilter, out GoRegex? services)
            || !TryCompile(fired.TagFilter, out GoRegex? tags))
        {
            return false;
        }

        return nodes?.IsMatch(node) != false
            && (services is null || local.Services.Any(service => services.IsMatch(service.Key) && (tags is null || service.Value.Record.Tags.Any(tags.IsMatch))));
    }

    /// <summary>An agent of an earlier release silently drops an event whose filter it cannot compile, so such a one is refused.</summary>
    private static string? MistakeOf(string what, string filter) =>
        (PatternCost.FindError(filter) ?? PatternCompatibility.FindError(filter)) is { } error ? $"Invalid {what} filter: {error}" : null;

    /// <param name="regex">Null where there is no filter.</param>
    private static bool TryCompile(string filter, out GoRegex? regex)
    {
        regex = null;
        return filter.Length == 0 || (GoRegex.TryCompile(filter, out regex, out _) && regex.StateCount <= PatternCost.StateCountMax);
    }
}
