using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Compilation;

internal static class EntryPoints
{
    /// <summary>
    /// Of the upstreams that one Service selects, those that take its calls. One to which another routes, splits or fails over gets
    /// only what that configuration gives it. Otherwise a canary with a weight of 0 would get its pods' share of the calls.
    /// </summary>
    /// <remarks>Upstreams that lead to each other, as by a mutual failover, all take calls, or none of them would get any.</remarks>
    public static FeedUpstream[] Of(FeedUpstream[] selected, string datacenter)
    {
        ILookup<string, string> targets = selected
            .SelectMany(
                static upstream => upstream.Chain?.Targets.Values ?? [],
                static (upstream, target) => (Source: upstream.Upstream.DestinationName, Target: target))
            .Where(edge => edge.Target.Datacenter == datacenter && edge.Target.Service != edge.Source)
            .ToLookup(static edge => edge.Source, static edge => edge.Target.Service, StringComparer.Ordinal);
        Dictionary<string, HashSet<string>> reached =
            targets.ToDictionary(static edges => edges.Key, edges => ReachedFrom(edges.Key, targets), StringComparer.Ordinal);
        return Array.FindAll(selected, upstream => !IsOnlyTarget(upstream.Upstream.DestinationName));

        bool IsOnlyTarget(string name) =>
            reached.Any(other => other.Value.Contains(name) && reached.GetValueOrDefault(name)?.Contains(other.Key) != true);
    }

    private static HashSet<string> ReachedFrom(string source, ILookup<string, string> targets)
    {
        var reached = new HashSet<string>(StringComparer.Ordinal);
        var pending = new Stack<string>(targets[source]);
        while (pending.TryPop(out string? next))
        {
            if (reached.Add(next))
            {
                foreach (string target in targets[next])
                {
                    pending.Push(target);
                }
            }
        }

        return reached;
    }
}
