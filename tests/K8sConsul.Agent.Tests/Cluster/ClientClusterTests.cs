using K8sConsul.Agent.Cluster;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Cluster;

public sealed class ClientClusterTests
{
    private const string Own = "000000000000000a";
    private const string Other = "000000000000000b";

    [Theory]
    [InlineData(1, "own")]
    [InlineData(10, "other")]
    public void A_restarted_agent_returns_to_its_cluster_only_if_it_hears_of_it_soon(int seconds, string expected)
    {
        using var directory = new TemporaryDirectory();
        new ClusterIdFile(PhysicalFileSystem.Instance, directory.Path).Write(new ClusterIdentity(ClusterId.Parse(Own)!));
        var time = new ManualTime();
        var cluster = new ClientCluster(directory.Path, time, NullLogger.Instance);
        ServerParts other = ServerOf(Other, "other");
        Assert.Equal("other", Assert.Single(cluster.Choose(1, [other])).Name);

        time.Advance(TimeSpan.FromSeconds(seconds));

        Assert.Equal(expected, Assert.Single(cluster.Choose(2, [other, ServerOf(Own, "own")])).Name);
    }

    private static ServerParts ServerOf(string cluster, string name)
    {
        Assert.True(ServerParts.TryParse(Members.ServerOf(cluster, name, MemberStatus.Alive), out ServerParts parts));
        return parts;
    }
}
