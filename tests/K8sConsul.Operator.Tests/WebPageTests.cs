using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Tests;

public sealed class WebPageTests
{
    /// <summary>Without it the configuration is that of earlier operators, so that an upgrade restarts no server for it.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Servers_and_agents_serve_the_web_UI_when_the_cluster_wants_it(bool isWanted)
    {
        var cluster = new ConsulCluster
        {
            Metadata = new V1ObjectMeta { Name = "consul", NamespaceProperty = "east", Uid = "1" },
            Spec = new ConsulClusterSpec { Ui = new UiSpec { Enabled = isWanted } },
        };
        var layout = new ClusterLayout(cluster, "consul");
        Assert.Equal(isWanted ? "{\"enabled\":true}" : null, AgentConfiguration.Server(layout, null)["ui_config"]?.ToJsonString());
        Assert.Equal(isWanted, AgentConfiguration.Agent(layout).ContainsKey("ui_config"));
    }
}
