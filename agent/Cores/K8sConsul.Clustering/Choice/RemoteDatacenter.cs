using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Choice;

/// <summary>Where this server sends the requests for another datacenter.</summary>
/// <param name="Cluster">Null if the servers have no ID, or no cluster was chosen.</param>
/// <param name="Servers">The cluster's live servers, or else its failed ones. Empty if this server cannot choose a cluster.</param>
/// <param name="Ignored">The live servers of other clusters.</param>
/// <param name="Questions">The servers to ask whether they know a leader.</param>
public sealed record RemoteDatacenter(
    string Name,
    ClusterId? Cluster,
    IReadOnlyList<ServerParts> Servers,
    IReadOnlyList<ServerParts> Ignored,
    IReadOnlyList<ServerParts> Questions)
{
    /// <summary>For logs and <c>consul status</c>.</summary>
    public string Describe() => $"requests go to {NamesOf(Servers)}, and not to {NamesOf(Ignored)}";

    private static string NamesOf(IReadOnlyList<ServerParts> servers) => servers.Count == 0
        ? "no server"
        : string.Join(", ", servers.Select(static server => $"{server.Name} (cluster {IdOf(server)})"));

    private static string IdOf(ServerParts server) => ClusterId.Parse(server.Cluster)?.ToString() ?? "without an ID";
}
