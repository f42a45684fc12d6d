using K8sConsul.Raft;

namespace K8sConsul.Clustering.Choice;

/// <summary>What an agent stores about clusters, so that the order of booting does not decide which one it uses.</summary>
/// <param name="Cluster">Its own. Null until it has seen its servers with an ID.</param>
/// <param name="Beside">The clusters that ran while its own had a leader, and those that it has left. The oldest is first.</param>
public sealed record ClusterMemory(ClusterId? Cluster, IReadOnlyList<ClusterId> Beside)
{
    /// <summary>The length of <see cref="Beside"/> beyond which the oldest are forgotten.</summary>
    public const int BesideMax = 64;

    /// <summary>That of an agent without data.</summary>
    public static ClusterMemory Empty { get; } = new(Cluster: null, []);
}
