using System.Net;
using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests;

public sealed class FederationTests
{
    [Fact]
    public void Servers_start_anew_only_when_one_of_them_is_reached_elsewhere()
    {
        Announcements first = Announcements.None.Follow([("a", "1"), ("b", null)]);
        Assert.Equal("a", Assert.Single(first.Files).Key);

        Announcements grown = first.Follow([("a", "1"), ("b", "2")]);
        Assert.Equal(first.Revision, grown.Revision);
        Assert.Equal("2", grown.Files["b"]);

        // A load balancer without its address for a moment still leads to the server.
        Assert.Equal(grown.Files, grown.Follow([("a", null), ("b", "2")]).Files);
        Assert.Equal(grown.Revision, grown.Follow([("a", "1")]).Revision);
        Assert.NotEqual(grown.Revision, grown.Follow([("a", "3"), ("b", "2")]).Revision);
    }

    [Fact]
    public void What_was_announced_is_read_from_the_ConfigMap_again()
    {
        Announcements made = Announcements.None.Follow([("consul-server-0", "{}")]);
        Announcements read = WanObjects.Read((V1ConfigMap)WanObjects.Files(Layout(), made).Content);
        Assert.Equal((made.Revision, "{}"), (read.Revision, read.Files["consul-server-0"]));
    }

    [Theory]
    [InlineData("NodePort", 30800, 30802, 30802, null, "-:30800,30802")]
    [InlineData("NodePort", 0, 0, 0, null, "none")]
    [InlineData("NodePort", 30800, 30802, 30803, null, "none")]
    [InlineData("LoadBalancer", 30800, 30802, 30802, null, "none")]
    [InlineData("LoadBalancer", 30800, 30802, 30802, "192.0.2.1", "192.0.2.1:8300,8302")]
    public void A_server_is_reached_where_its_Service_says(string type, int rpc, int tcp, int udp, string? balancer, string expected)
    {
        V1Service service = WanObjects.Service(Layout(), new FederationSpec { Expose = type }, 0).Typed;
        (service.Spec.Ports[0].NodePort, service.Spec.Ports[1].NodePort, service.Spec.Ports[2].NodePort) = (rpc, tcp, udp);
        WanEndpoint? endpoint = WanEndpoint.Of(service, balancer is null ? null : IPAddress.Parse(balancer));
        Assert.Equal(expected, endpoint is null ? "none" : $"{endpoint.Address ?? "-"}:{endpoint.RpcPort},{endpoint.GossipPort}");
    }

    [Fact]
    public void To_join_another_datacenter_restarts_no_server()
    {
        ClusterLayout layout = Layout() with { Wan = new ServersWan("NodePort", "1") };
        string before = ServerObjects.StatefulSet(layout, "image", 3, null).Json();
        layout.Cluster.Spec.Federation = new FederationSpec { Join = ["192.0.2.1:30802"] };
        Assert.Equal(before, ServerObjects.StatefulSet(layout, "image", 3, null).Json());
    }

    [Theory]
    [InlineData("dc2", true)]
    [InlineData("dc1", false)]
    [InlineData("", false)]
    public void Access_control_is_copied_from_another_datacenter(string primary, bool expected)
    {
        ClusterLayout layout = Layout() with { Access = AccessStage.On };
        layout.Cluster.Spec.Federation = new FederationSpec { PrimaryDatacenter = primary };
        Assert.Equal(expected, AgentConfiguration.Server(layout, null).ContainsKey("primary_datacenter"));
        Assert.Equal(expected, ServerObjects.StatefulSet(layout, "image", 3, null).Json().Contains("replication", StringComparison.Ordinal));
    }

    /// <summary>Anything new in the objects of such a cluster would restart it when the operator is upgraded.</summary>
    [Fact]
    public void A_datacenter_on_its_own_has_no_trace_of_it() =>
        Assert.DoesNotContain("wan", ServerObjects.StatefulSet(Layout(), "image", 3, null).Json().Replace("serfwan", "", StringComparison.Ordinal), StringComparison.OrdinalIgnoreCase);

    [Theory]
    [InlineData("1 error occurred:\n\t* Failed to join 192.0.2.1: no key fits\n\n", "Failed to join 192.0.2.1: no key fits")]
    [InlineData("no answer within 3 s", "no answer within 3 s")]
    public void A_failure_is_told_in_one_line(string reason, string expected) =>
        Assert.StartsWith($"there:1 cannot be joined: {expected}. Both ", FederationReport.Failure("there:1", reason), StringComparison.Ordinal);

    [Theory]
    [InlineData("422 Service \"a\" is invalid: spec.ports: Invalid value: []core.ServicePort{core.ServicePort{Name:\"b\"}}: may not contain 2 protocols", "may not contain 2 protocols")]
    [InlineData("422 no more node ports", "422 no more node ports")]
    public void A_refusal_is_told_without_the_object(string message, string expected) => Assert.Equal(expected, FederationReport.Refusal(message));

    public static TheoryData<Federation, string> Reports => new()
    {
        { new Federation { Refusal = "cannot mix protocols", Lacks = "consul-server-0-wan" }, "False Refused" },
        { new Federation { Lacks = "consul-server-0-wan" }, "False NoAddress" },
        { new Federation(), "False Restarting" },
        { new Federation { IsAnnounced = true, Failure = "refused", Others = [("dc1", 1)] }, "False NotJoined" },
        { new Federation { IsAnnounced = true }, "False NoLeader" },
        { new Federation { IsAnnounced = true, Others = [] }, "False Alone" },
        { new Federation { IsAnnounced = true, Others = [("dc1", 1), ("dc3", 0)] }, "False Unreachable" },
        { new Federation { IsAnnounced = true, Others = [("dc1", 1), ("dc3", 3)] }, "True Joined" },
    };

    [Theory]
    [MemberData(nameof(Reports))]
    public void The_condition_says_what_is_missing(Federation seen, string expected)
    {
        FederationReport report = FederationReport.Of(seen);
        Assert.Equal(expected, $"{report.IsTrue} {report.Reason}");
    }

    private static ClusterLayout Layout() => new(new ConsulCluster { Metadata = new V1ObjectMeta { Name = "consul", NamespaceProperty = "east", Uid = "1" } }, "consul");
}
