using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests;

public sealed class AbsentServerTests
{
    private const string Name = "consul-server-2";

    /// <summary>Without a leader, nobody says whether it is alive, and its health in the last status counts.</summary>
    [Theory]
    [InlineData(true, false, true, true)]
    [InlineData(true, true, false, false)]
    [InlineData(true, null, true, false)]
    [InlineData(true, null, false, true)]
    [InlineData(false, false, false, false)]
    public void Changes_go_on_without_a_server_only_if_its_node_is_lost_and_it_is_not_alive(
        bool isLost, bool? isAlive, bool wasHealthy, bool isAbsent)
    {
        var observed = new Observed { Consensus = isAlive is { } alive ? new Consensus { LiveServers = alive ? [Name] : [] } : null };

        Assert.Equal(isAbsent, StateOf(observed, wasHealthy).IsAbsent(new ServerPod { Name = Name, IsLost = isLost }));
    }

    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void Without_a_quorum_a_server_on_a_lost_node_is_alive_if_it_responds(bool responds, bool isDenied, bool isAbsent)
    {
        var observed = new Observed
        {
            LeaderlessFor = ServerPlan.LeaderlessLimit,
            IsDenied = isDenied,
            Logs = responds ? [new LogPosition { Name = Name }] : [],
        };

        Assert.Equal(isAbsent, StateOf(observed, wasHealthy: true).IsAbsent(new ServerPod { Name = Name, IsLost = true }));
    }

    private static ClusterState StateOf(Observed observed, bool wasHealthy)
    {
        var cluster = new ConsulCluster
        {
            Metadata = new V1ObjectMeta { Name = "consul" },
            Status = new ConsulClusterStatus { Members = [new MemberStatus { Name = Name, Healthy = wasHealthy }] },
        };
        return new ClusterState { Layout = new ClusterLayout(cluster, "consul"), Now = DateTime.UnixEpoch, Observed = observed };
    }
}
