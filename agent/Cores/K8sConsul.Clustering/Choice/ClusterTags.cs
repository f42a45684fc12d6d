using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Choice;

/// <summary>Reads what the cluster tag of a server says.</summary>
internal static class ClusterTags
{
    /// <returns>Null for a server of a release before 2.2, and for one that <see cref="AwaitsId"/>.</returns>
    public static ClusterId? ParseId(this ServerParts server) => ClusterId.Parse(server.Cluster);

    /// <summary>Whether a server could have an ID and has none. Its log is empty, unless its cluster is being upgraded.</summary>
    public static bool AwaitsId(this ServerParts server) => server.Cluster.Length > 0 && server.ParseId() is null;
}
