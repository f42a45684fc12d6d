using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Reconcilers;

namespace K8sConsul.Operator.Tests;

public sealed class AuditSpecTests
{
    [Fact]
    public void Servers_and_agents_audit_to_their_standard_output()
    {
        ClusterLayout layout = LayoutWith(AccessStage.On, new() { Enabled = true, Exclude = ["GET /v1/health/"] });

        JsonNode section = AgentConfiguration.Server(layout, expected: null)["audit"]!;

        Assert.True(JsonNode.DeepEquals(section, AgentConfiguration.Agent(layout)["audit"]));
        JsonNode sink = section["sink"]!["stdout"]!;
        Assert.Equal((true, "/dev/stdout"), ((bool)section["enabled"]!, (string?)sink["path"]));
        string?[] excluded = [.. sink["exclude"]!.AsArray().Select(static item => (string?)item)];
        Assert.Equal(("GET /v1/status/", "GET /v1/health/"), (excluded[0], excluded[^1]));
    }

    [Theory]
    [InlineData(AccessStage.On, false, false, false)]
    [InlineData(AccessStage.Off, true, false, false)]
    [InlineData(AccessStage.Servers, true, true, false)]
    public void A_pod_gets_the_setting_only_together_with_ACLs(AccessStage stage, bool isEnabled, bool atServers, bool atAgents)
    {
        ClusterLayout layout = LayoutWith(stage, new() { Enabled = isEnabled });

        Assert.Equal(atServers, AgentConfiguration.Server(layout, expected: null).ContainsKey("audit"));
        Assert.Equal(atAgents, AgentConfiguration.Agent(layout).ContainsKey("audit"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("v1/health/")]
    [InlineData("get /v1/health/")]
    public void An_exclusion_that_would_turn_the_log_off_is_refused(string item)
    {
        ClusterLayout layout = LayoutWith(AccessStage.On, new() { Enabled = true, Exclude = [item] });

        Assert.Equal("InvalidSpec", Assert.Throws<ReconcileException>(() => AgentConfiguration.Agent(layout)).Reason);
    }

    [Theory]
    [InlineData("2.2.0", "wanted", "ImageTooOld")]
    [InlineData("2.2.0", "being-replaced", "")]
    [InlineData("2.3.0-rc1", "wanted", "")]
    [InlineData("2.10.0", "wanted", "")]
    public async Task An_image_that_ignores_the_setting_is_reported(string release, string image, string refusal)
    {
        ClusterLayout layout = LayoutWith(AccessStage.On, new() { Enabled = true });
        layout.Cluster.Spec.Acl.Enabled = true;
        var server = new V1Pod
        {
            Metadata = new() { Name = "server" },
            Spec = new() { Containers = [new V1Container { Name = "consul", Image = image }] },
            Status = new() { Conditions = [new V1PodCondition { Type = "Ready", Status = "True" }] },
        };
        var observed = new Observed { Consensus = new Consensus { Releases = [("server", release)] } };
        var state = new ClusterState { Layout = layout, Now = DateTime.UnixEpoch, ServerPods = [server], Observed = observed };
        var context = new ReconcileContext(state, "wanted");

        await new SpecValidator().ReconcileAsync(context, CancellationToken.None);

        Assert.Equal(refusal, string.Concat(context.Refusals.Select(static problem => problem.Reason)));
    }

    private static ClusterLayout LayoutWith(AccessStage stage, AuditSpec audit)
    {
        var cluster = new ConsulCluster
        {
            Metadata = new() { Name = "consul", NamespaceProperty = "consul", Uid = "uid" },
            Spec = new() { Audit = audit },
        };
        return new ClusterLayout(cluster, "consul") { Access = stage };
    }
}
