namespace K8sConsul.Chart.Tests;

/// <summary>Each value takes effect or is reported.</summary>
public sealed class ValueReportTests
{
    [Fact]
    public void The_defaults_that_templates_read_are_those_of_the_values_file()
    {
        Assert.Equal(Read("values.yaml"), Read("files/defaults.yaml"));

        static string[] Read(string name) => Manifest.Parse(File.ReadAllText(Path.Combine(Charts.Path, name)))[0].Flatten();
    }

    [Fact]
    public void All_errors_and_warnings_come_at_once()
    {
        string message = Assert.Throws<HelmException>(() => Charts.RenderValues("""
            connectInject: {enabled: true, default: true, namespaceSelector: "matchLabel: {a: b}"}
            global: {name: my.consul, acls: {manageSystemACLs: true}}
            operator: {watchNamespaces: [other]}
            server:
              replcas: 3
              exposeGossipAndRPCPorts: true
              tolerations: "[unclosed"
              extraEnvironmentVars: {BIG: 9007199254740993}
            federation: {expose: NodePort}
            networkPolicy: {enabled: true}
            monitoring: {podMonitor: {enabled: true}}
            ui: {ingress: {enabled: true}}
            """)).Message;
        string[] errors =
        [
            "connectInject.namespaceSelector", "global.name", "networkPolicy.membersFrom",
            "operator.watchNamespaces", "server.exposeGossipAndRPCPorts", "server.extraEnvironmentVars.BIG", "server.tolerations",
            "ui.ingress.hosts",
        ];
        Assert.Equal(errors, Charts.Reported(message, "ERROR: "));
        Assert.Equal(
            ["client.enabled", "connectInject.transparentProxy.defaultEnabled", "crds.mesh", "networkPolicy.metricsFrom", "server.replcas"],
            Charts.Reported(message, "WARNING: "));
    }

    [Fact]
    public void Unknown_and_ineffective_values_warn_in_the_manifest_and_the_notes()
    {
        Charts chart = Charts.RenderValues("""
            sever: {replicas: 3}
            "a\nkind": Secret
            global: {tls: {enableAutoEncrypt: true, verify: false}, extraLabels: {any: key}}
            server: {disruptionBudget: {enabeld: false}, serverCert: {secretName: a}, resources: {limits: {cpu: 1}}}
            client: {join: [10.0.0.1]}
            meshGateway: {enabled: false, replicas: 2}
            """);
        string[] expected =
        [
            "a kind", "client.join", "global.tls.enableAutoEncrypt", "global.tls.verify", "server.disruptionBudget.enabeld",
            "server.serverCert.secretName", "sever.replicas",
        ];
        Assert.Equal(expected, chart.Warned);
        Assert.All(expected, path => Assert.Contains($"WARNING: {path}: ", chart.Notes, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("hashicorp/consul", true)]
    [InlineData("mirror.example.org:5000/hashicorp/consul-enterprise:1.22.0-ent", true)]
    [InlineData("consul:1.9.4", true)]
    [InlineData("example.org/consul:1.8.7", false)]
    public void An_image_of_HashiCorp_is_replaced_with_a_warning(string image, bool isReplaced)
    {
        Charts chart = Charts.RenderPlain("global.image=" + image);
        Assert.Equal(isReplaced ? "k8s-consul" : image, chart.Operator.Text("spec.template.spec.containers[0].image"));
        Assert.Equal(isReplaced, !chart.Cluster().Has("spec.image"));
        Assert.Equal(isReplaced, chart.Warned is ["global.image"]);
    }

    /// <summary>Helm then renders with the old chart's defaults in the place of ours.</summary>
    [Fact]
    public void Reusing_the_values_of_a_bare_release_of_chart_0_2_gives_no_cluster()
    {
        Charts chart = Charts.RenderPlain(
            "server.replicas=1,server.storage=10Gi,operator.manageClusterDns=null,operator.watchNamespaces=null,cluster.existing=null",
            "connectInject=null",
            "syncCatalog=null,networkPolicy=null,ui.service=null,ui.ingress=null,monitoring.podMonitor=null,global.openshift=null");
        Assert.Empty(chart.OfKind("ConfigMap"));
        Assert.Empty(chart.Warned);
    }
}
