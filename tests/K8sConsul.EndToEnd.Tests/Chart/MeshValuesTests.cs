namespace K8sConsul.Chart.Tests;

public sealed class MeshValuesTests
{
    public static string ValuesFile { get; } = Checkout.File("tests/K8sConsul.EndToEnd.Tests/Chart/Testdata/mesh.yaml");

    [Fact]
    public void HashiCorps_values_give_a_cluster_with_a_mesh_and_agents()
    {
        var chart = Charts.Install(Charts.Path, ["--values", ValuesFile]);
        Manifest cluster = chart.Cluster();
        Assert.Equal(["client.enabled", "connectInject.replicas", "crds.mesh"], chart.Warned);
        Assert.All(["agents.enabled", "mesh.enabled", "mesh.transparentProxy"], path => Assert.Equal("true", cluster.Text("spec." + path)));
        Assert.Equal(["default", "shop"], cluster.List("spec.mesh.namespaces").Select(name => name.Text("")));
        Assert.Equal("", cluster.Text("spec.mesh.defaultNamespace"));
        Assert.Equal("0.5", Assert.Single(cluster.Texts("spec.mesh.resources.limits")).Value);

        Manifest sidecars = Assert.Single(chart.Single("NetworkPolicy").List("spec.ingress[1].from"), one => one.Has("namespaceSelector"));
        Assert.Equal("shop", sidecars.Text("namespaceSelector.matchExpressions[0].values[1]"));

        // Without a connection, Helm cannot know whose they are.
        Assert.DoesNotContain(chart.Objects, one => one.Name.EndsWith(".consul.hashicorp.com", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("connectInject.transparentProxy.defaultEnabled=false", false)]
    [InlineData("cluster.spec.mesh.transparentProxy=false", false)]
    public void Transparent_proxy_is_off_with_a_warning_unless_the_values_decide(string set, bool warns)
    {
        Charts chart = Charts.RenderPlain("connectInject.enabled=true,crds.install=false", set);
        Assert.Equal("false", chart.Cluster().Text("spec.mesh.transparentProxy"));
        Assert.Equal(warns, chart.Warned.Contains("connectInject.transparentProxy.defaultEnabled", StringComparer.Ordinal));
    }

    [Fact]
    public void A_release_without_a_mesh_is_ready_for_one()
    {
        Charts chart = Charts.RenderPlain("connectInject.enabled=-,connectInject.default=true");
        Assert.Empty(chart.OfKind("ConfigMap"));
        Assert.Equal(["connectInject.default", "connectInject.enabled"], chart.Warned);
        Assert.Equal(
            chart.Single("Service").Name,
            chart.Operator.Text("spec.template.spec.containers[0].env[name=OPERATOR_WEBHOOK_SERVICE].value"));
    }

    [Theory]
    [InlineData("{matchLabels: {team: a}}")]
    [InlineData("'matchLabels: {team: a}'")]
    public void Injection_by_default_takes_a_selector_and_spares_the_charts_pods(string selector)
    {
        var chart = Charts.RenderValues($"connectInject: {{enabled: true, default: true, namespaceSelector: {selector}}}");
        Assert.Equal("true", chart.Cluster().Text("spec.mesh.injectByDefault"));
        Assert.Equal("a", chart.Cluster().Text("spec.mesh.namespaceSelector.matchLabels.team"));
        Assert.DoesNotContain("connectInject.namespaceSelector", chart.Warned);
        Assert.Equal("false", chart.Operator.Texts("spec.template.metadata.labels")["consul.hashicorp.com/connect-inject"]);
    }

    [Fact]
    public void Readiness_gates_bring_the_webhook_without_a_mesh()
    {
        var chart = Charts.Render("registrator.readinessGate=true,client.enabled=true,operator.watchNamespaces={shop}");
        Assert.Equal("true", chart.Cluster().Text("spec.registrator.readinessGate"));
        Assert.Contains(chart.OfKind("Service"), service => service.Name == "consul-webhook");
    }

    [Fact]
    public void Service_sync_leaves_the_webhook_out_of_the_catalog() => Assert.Equal(
        "false", Charts.RenderPlain("connectInject.enabled=-").Single("Service").Texts("metadata.annotations")["consul.hashicorp.com/service-sync"]);
}
