using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Choice;

/// <summary>
/// Ranks the clusters among the live servers of one datacenter, for an agent that belongs to none of them. A recovered cluster comes
/// before the servers that it gave up, and otherwise the one with more servers comes first.
/// </summary>
public static class ClusterRanking
{
    /// <summary>The servers of the first cluster. Those without an ID count as one cluster.</summary>
    public static IReadOnlyList<ServerParts> Preferred(IReadOnlyList<ServerParts> alive)
    {
        List<IGrouping<ClusterId?, ServerParts>> clusters = [.. alive.GroupBy(static server => ClusterId.Parse(server.Cluster))];
        if (clusters.Count <= 1)
        {
            return alive;
        }

        // Servers that could have an ID and have none are empty. Only a server of an earlier release stands for a cluster without one.
        return
        [
            .. clusters
                .Where(cluster => cluster.Key is { } id
                    ? !clusters.Exists(other => other.Key?.Succeeds(id) == true)
                    : cluster.Any(static server => server.Cluster.Length == 0))
                .OrderByDescending(static cluster => cluster.Count())
                .ThenByDescending(static cluster => cluster.Key?.ToString(), StringComparer.Ordinal)
                .First(),
        ];
    }

    /// <summary>Whether a cluster comes before every other cluster with an ID. In a tie, neither does.</summary>
    public static bool Prevails(ClusterId id, IReadOnlyList<ServerParts> alive)
    {
        var counts = new Dictionary<ClusterId, int>(
            alive.Select(static server => ClusterId.Parse(server.Cluster)).OfType<ClusterId>().CountBy(static cluster => cluster));
        return counts.Keys
            .Where(other => other != id && !id.Succeeds(other))
            .All(other => !other.Succeeds(id) && counts.GetValueOrDefault(id) > counts[other]);
    }
}
