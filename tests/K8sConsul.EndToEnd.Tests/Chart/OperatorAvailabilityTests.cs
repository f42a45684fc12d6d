namespace K8sConsul.Chart.Tests;

public sealed class OperatorAvailabilityTests
{
    [Theory]
    [InlineData("operator.priority=1000000", "k8sconsul.shop.consul-1000000", true, true)]
    [InlineData("operator.priority=7,operator.replicas=1", "k8sconsul.shop.consul-7", true, false)]
    [InlineData("operator.priorityClassName=mine,operator.disruptionBudget=false", "mine", false, false)]
    [InlineData("", null, false, true)]
    [InlineData("operator.watchNamespaces={shop}", null, false, true)]
    public void The_operator_has_a_priority_and_a_disruption_budget(string set, string? priorityClass, bool createsClass, bool hasBudget)
    {
        const string Field = "spec.template.spec.priorityClassName";
        Charts chart = Charts.RenderPlain("crds.install=false", set);
        Manifest deployment = chart.Single("Deployment");
        Assert.Equal(priorityClass, deployment.Has(Field) ? deployment.Text(Field) : null);
        Assert.Equal(createsClass, chart.OfKind("PriorityClass").Any(created => created.Name == priorityClass));
        Assert.Equal(hasBudget, chart.OfKind("PodDisruptionBudget").Any());
        Assert.Empty(chart.Warned);
    }

    [Fact]
    public async Task The_API_server_accepts_the_class_of_any_namespace_and_a_budget_that_lets_broken_pods_go()
    {
        KubeApiServer server = await KubeApiServer.SharedAsync();
        var chart = Charts.Deploy(
            server, $"system-{Guid.NewGuid():N}", "--create-namespace", "--set", "crds.install=false,operator.priority=7");
        Assert.Single(chart.OfKind("PriorityClass"));
        Assert.Equal("AlwaysAllow", chart.Single("PodDisruptionBudget").Text("spec.unhealthyPodEvictionPolicy"));
    }

    [Fact]
    public void With_ACLs_the_PodMonitor_uses_the_token_that_the_operator_creates()
    {
        Charts chart = Charts.Render("global.acls.manageSystemACLs=true,monitoring.podMonitor.enabled=true");
        Manifest endpoint = chart.Single("PodMonitor", "consul-consul").List("spec.podMetricsEndpoints")[0];
        Assert.Equal("consul-consul-acl", endpoint.Text("authorization.credentials.name"));
        Assert.Equal("metrics", endpoint.Text("authorization.credentials.key"));
        Assert.Equal("true", chart.Cluster().Text("spec.metrics.enabled"));
    }
}
