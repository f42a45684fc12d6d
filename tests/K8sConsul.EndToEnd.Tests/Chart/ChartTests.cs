using System.Text.RegularExpressions;

namespace K8sConsul.Chart.Tests;

public sealed partial class ChartTests
{
    private const string Machines =
        "machines.enabled=true,global.tls.enabled=true,global.acls.manageSystemACLs=true,global.gossipEncryption.autoGenerate=true";

    private const string Vault = "global.secretsBackend.vault.enabled=true,global.secretsBackend.vault.consulServerRole=servers,"
        + "global.secretsBackend.vault.connectCA.address=https://vault:8200,global.secretsBackend.vault.connectCA.rootPKIPath=root,"
        + "global.secretsBackend.vault.connectCA.intermediatePKIPath=dc1";

    [Fact]
    public void Values_in_the_forms_of_HashiCorps_chart_give_the_expected_cluster()
    {
        var chart = Charts.Install(Charts.Path, ["--values", Charts.EverythingFile]);
        string expected = File.ReadAllText(Checkout.File("tests/K8sConsul.EndToEnd.Tests/Chart/Testdata/cluster.expected.yaml"));
        Assert.Equal(Manifest.Parse(expected)[0].Flatten(), chart.Cluster().Flatten());
        Assert.Empty(chart.Warned);
    }

    /// <summary>The hash is that of chart 0.2.0. Another one would apply the cluster again, and undo a <c>kubectl scale</c>.</summary>
    [Fact]
    public void Released_values_give_the_released_spec()
    {
        Charts chart = Charts.RenderPlain(
            "global.image=a/b:1,client.enabled=true,global.tls.enabled=true,global.acls.manageSystemACLs=true",
            "server.replicas=3,server.extraLabels.a=b");
        Assert.Equal(
            "191c617a6864d7c444a5dcd54a0f00b74ed450773d3f5bb0d6358cfca38f411a",
            chart.Cluster().Text("metadata.annotations[\"k8sconsul.io/values\"]"));
    }

    /// <summary>Values for releases before the operator always had an image and never <c>cluster.create</c>; they still give running servers.</summary>
    [Theory]
    [InlineData("", false)]
    [InlineData("global.image=example.org/consul:1", true)]
    [InlineData("operator.image=example.org/consul:1", false)]
    [InlineData("server.replicas=1", true)]
    [InlineData("global.datacenter=dc2", true)]
    [InlineData("ui.service.type=LoadBalancer", true)]
    [InlineData("global.imagePullPolicy=Never,global.openshift.enabled=true,global.logLevel=debug,ui.enabled=false", false)]
    [InlineData("cluster.create=true", true)]
    [InlineData("cluster.create=false,global.image=example.org/consul:1", false)]
    [InlineData("cluster.create=true,global.enabled=false", false)]
    [InlineData("cluster.create=true,global.enabled=false,server.enabled=true", true)]
    public void The_release_has_a_cluster_if_that_is_wanted(string set, bool expected)
    {
        Charts chart = Charts.RenderPlain(set);
        Assert.Equal(expected, chart.OfKind("ConfigMap").Any());
        Assert.Equal(expected, chart.Operator.Has("spec.template.spec.initContainers"));
        Assert.Contains(expected ? "wait consulcluster/consul-consul" : "waits for a ConsulCluster", chart.Notes, StringComparison.Ordinal);

        // Applying an example would reset the settings of a cluster that has the same name.
        Assert.DoesNotContain(" apply ", chart.Notes, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "metadata.name", "consul-consul")]
    [InlineData("global.name=c", "metadata.name", "c")]
    [InlineData("global.datacenter=dc2", "spec.datacenter", "dc2")]
    [InlineData("global.domain=example", "spec.domain", "example")]
    [InlineData("global.logLevel=debug", "spec.logLevel", "debug")]
    [InlineData("global.logJSON=true", "spec.logJson", "true")]
    [InlineData("global.recursors={10.0.0.1}", "spec.recursors[0]", "10.0.0.1")]
    [InlineData("global.imagePullPolicy=Never", "spec.imagePullPolicy", "Never")]
    [InlineData("global.extraLabels.a=b", "spec.labels.a", "b")]
    [InlineData("global.metrics.enabled=true,global.metrics.enableAgentMetrics=true", "spec.metrics.enabled", "true")]
    [InlineData("global.metrics.enabled=true", "spec.metrics.enabled", "false")]
    [InlineData("", "spec.ui.enabled", "true")]
    [InlineData("ui.enabled=false", "spec.ui.enabled", "false")]
    [InlineData("global.tracing.endpoint=http://collector:4317", "spec.tracing.endpoint", "http://collector:4317")]
    [InlineData("", "spec.gossip.encryption", "false")]
    [InlineData("global.gossipEncryption.autoGenerate=true", "spec.gossip.encryption", "true")]
    [InlineData("global.gossipEncryption.secretName=a,global.gossipEncryption.secretKey=b", "spec.gossip.secretKey", "b")]
    [InlineData("global.acls.manageSystemACLs=true", "spec.acl.enabled", "true")]
    [InlineData("global.acls.manageSystemACLs=true,global.acls.bootstrapToken.secretName=a,global.acls.bootstrapToken.secretKey=b", "spec.acl.secretKey", "b")]
    [InlineData("global.tls.enabled=true", "spec.tls.mode", "auto")]
    [InlineData("global.tls.enabled=true", "spec.tls.httpsOnly", "true")]
    [InlineData("global.tls.enabled=true,global.tls.httpsOnly=false", "spec.tls.httpsOnly", "false")]
    [InlineData("global.tls.enabled=true,global.tls.verify=false", "spec.tls.verify", "false")]
    [InlineData("global.tls.enabled=true,server.serverCert.secretName=a", "spec.tls.serverSecretName", "a")]
    [InlineData("", "spec.servers.replicas", "1")]
    [InlineData("server.storageClass=fast", "spec.servers.storage.storageClassName", "fast")]
    [InlineData("server.storage=1Gi", "spec.servers.storage.size", "1Gi")]
    [InlineData("server.updatePartition=2", "spec.servers.updatePartition", "2")]
    [InlineData("server.disruptionBudget.maxUnavailable=0", "spec.servers.maxUnavailable", "0")]
    [InlineData("server.disruptionBudget.enabled=false,server.replicas=3", "spec.servers.maxUnavailable", "3")]
    [InlineData("", "spec.agents.enabled", "false")]
    [InlineData("client.enabled=-", "spec.agents.enabled", "true")]
    [InlineData("client.enabled=true", "spec.agents.hostPort", "true")]
    [InlineData("client.enabled=true,client.join={10.0.0.1}", "spec.agents.join[0]", "10.0.0.1")]
    [InlineData("client.enabled=true,client.dataDirectoryHostPath=/var/consul", "spec.agents.dataDirectoryHostPath", "/var/consul")]
    [InlineData("client.enabled=true,client.updateStrategy.rollingUpdate.maxUnavailable=10%", "spec.agents.maxUnavailable", "10%")]
    [InlineData("client.enabled=true,client.updateStrategy.rollingUpdate.maxUnavailable=5", "spec.agents.maxUnavailable", "5")]
    [InlineData("dns.enabled=false", "spec.dns.enabled", "false")]
    [InlineData("dns.type=LoadBalancer", "spec.dns.type", "LoadBalancer")]
    [InlineData("dns.clusterIP=10.96.0.53", "spec.dns.clusterIP", "10.96.0.53")]
    [InlineData(Vault, "spec.mesh.ca.vault.role", "servers")]
    [InlineData(Vault + ",connectInject.enabled=true", "spec.mesh.ca.vault.intermediatePKIPath", "dc1")]
    [InlineData(Vault + ",global.secretsBackend.vault.ca.secretName=ca", "spec.mesh.ca.vault.caCert.secretName", "ca")]
    [InlineData(Machines + ",machines.expose=LoadBalancer", "spec.machines.expose", "LoadBalancer")]
    [InlineData("audit.enabled=true", "spec.audit.enabled", "true")]
    [InlineData("externalChecks.allowedTargets={10.20.0.0/16}", "spec.externalChecks.allowedTargets[0]", "10.20.0.0/16")]
    [InlineData("migration.source={http://192.0.2.10:8500}", "spec.migration.source[0]", "http://192.0.2.10:8500")]
    [InlineData("federation.join={192.0.2.10:30802}", "spec.federation.join[0]", "192.0.2.10:30802")]
    public void Values_reach_the_cluster(string set, string path, string expected)
    {
        Assert.Equal(expected, Charts.Render(set).Cluster().Text(path));
    }

    /// <summary>HashiCorp's chart takes these as text with templates in it; its users' files must go on working.</summary>
    [Theory]
    [InlineData("nodeSelector: |\n    disk: ssd\n    release: {{ .Release.Name }}", "nodeSelector.release", "consul")]
    [InlineData("nodeSelector: {disk: ssd}", "nodeSelector.disk", "ssd")]
    [InlineData("tolerations: |\n    - key: a\n      operator: Exists", "tolerations[0].key", "a")]
    [InlineData("tolerations: [{key: a, operator: Exists}]", "tolerations[0].operator", "Exists")]
    [InlineData("annotations: |\n    \"x/y\": z", "annotations[\"x/y\"]", "z")]
    [InlineData("affinity: {nodeAffinity: {a: b}}", "affinity.nodeAffinity.a", "b")]
    [InlineData("topologySpreadConstraints: |\n    - maxSkew: 1", "topologySpreadConstraints[0].maxSkew", "1")]
    [InlineData("extraLabels: {a: b}", "labels.a", "b")]
    [InlineData("extraEnvironmentVars: {A: 1}", "env.A", "1")]
    [InlineData("priorityClassName: high", "priorityClassName", "high")]
    [InlineData("extraConfig: '{\"node_meta\": {\"release\": \"{{ .Release.Name }}\"}}'", "config.node_meta.release", "consul")]
    [InlineData("extraConfig: '\"{\"log_level\": \"DEBUG\"}\"'", "config.log_level", "DEBUG")]
    public void Parts_of_a_pod_may_be_text_or_YAML(string values, string path, string expected)
    {
        Assert.Equal(expected, Charts.RenderValues("server:\n  " + values).Cluster().Text("spec.servers." + path));
    }

    [Theory]
    [InlineData("global.tls.enabled=true,global.tls.caCert.secretName=a", "server.serverCert.secretName: required")]
    [InlineData("global.tls.enabled=true,server.serverCert.secretName=a,client.enabled=true", "client.clientCert.secretName: required")]
    [InlineData("cluster.create=false,networkPolicy.enabled=true", "networkPolicy.enabled: it needs a cluster")]
    [InlineData("machines.enabled=true", "machines.enabled: it needs global.tls.enabled")]
    [InlineData(Machines + ",global.tls.verify=false", "machines.enabled: it needs")]
    [InlineData(Machines + ",global.gossipEncryption.autoGenerate=false", "machines.enabled: it needs")]
    [InlineData(Machines + ",networkPolicy.enabled=true", "networkPolicy.membersFrom: list the machines' networks")]
    [InlineData("global.tls.enabled=yes", "/global/tls/enabled")]
    [InlineData("global.acls.manageSystemACLs=true,global.acls.bootstrapToken.secretName=a", "global.acls.bootstrapToken.secretKey: required")]
    [InlineData("global.federation.enabled=true", "set federation.expose and federation.join instead")]
    [InlineData("connectInject.enabled=true,connectInject.k8sDenyNamespaces={a}", "connectInject.k8sDenyNamespaces: ")]
    [InlineData("global.gossipEncryption.secretName=a", "global.gossipEncryption.secretKey: required")]
    [InlineData("server.replicas=0", "/server/replicas")]
    [InlineData("global.metrics.agentMetricsRetentionTime=5", "/global/metrics/agentMetricsRetentionTime")]
    [InlineData("server.bootstrapExpect=5,server.replicas=3", "server.bootstrapExpect: ")]
    [InlineData("server.enabled=false,client.enabled=true", "server.enabled: ")]
    [InlineData("server.image=other", "server.image: servers and agents have one image: global.image")]
    [InlineData("client.hostNetwork=true", "client.hostNetwork: ")]
    [InlineData("server.extraConfig=performance {}", "server.extraConfig: must be a JSON object: ")]
    [InlineData("server.nodeSelector=- a", "server.nodeSelector: must be a YAML object:")]
    [InlineData("global.secretsBackend.vault.enabled=true", "global.secretsBackend.vault.connectCA.address")]
    [InlineData(Vault + ",global.gossipEncryption.secretName=secret/data/gossip", "secrets come from Kubernetes")]
    [InlineData(Vault + ",global.secretsBackend.vault.connectCA.additionalConfig=x", "additionalConfig")]
    public void Values_that_cannot_be_had_are_refused_by_name(string set, string expected)
    {
        Assert.Contains(expected, Assert.Throws<HelmException>(() => Charts.Render(set)).Message, StringComparison.Ordinal);
    }

    /// <summary>What HashiCorp's own values.yaml says asks for nothing.</summary>
    [Theory]
    [InlineData("global.tls.enabled=false,global.tls.enableAutoEncrypt=true,global.tls.caCert.secretName=a,connectInject.enabled=false,syncCatalog.enabled=false,ui.enabled=-,externalServers.enabled=false")]
    [InlineData("global.openshift.enabled=false,server.connect=true,server.snapshotAgent.interval=1h,meshGateway.replicas=1,server.bootstrapExpect=1")]
    [InlineData("server.securityContext.runAsNonRoot=true,server.securityContext.runAsGroup=1000,server.securityContext.runAsUser=100,server.securityContext.fsGroup=1000")]
    [InlineData("server.ports.serflan.port=8301,server.limits.requestLimits.mode=disabled,client.affinity=null,server.exposeGossipAndRPCPorts=false")]
    public void Values_that_ask_for_nothing_pass(string set)
    {
        Assert.Equal("1", Charts.Render(set).Cluster().Text("spec.servers.replicas"));
    }

    [Fact]
    public void Pods_meet_the_restricted_Pod_Security_standard()
    {
        Charts chart = Charts.Render("syncCatalog.enabled=true");
        IEnumerable<(Manifest, string)> deployments = chart.OfKind("Deployment").Select(one => (one, "spec.template.spec"));
        foreach ((Manifest of, string path) in deployments.Append((Assert.Single(chart.Hooks), "spec")))
        {
            Assert.Equal("true", of.Text(path + ".securityContext.runAsNonRoot"));
            Assert.Equal("RuntimeDefault", of.Text(path + ".securityContext.seccompProfile.type"));
            foreach (Manifest container in of.List(path + ".containers").Concat(of.Has(path + ".initContainers") ? of.List(path + ".initContainers") : []))
            {
                Assert.Equal("false", container.Text("securityContext.allowPrivilegeEscalation"));
                Assert.Equal("true", container.Text("securityContext.readOnlyRootFilesystem"));
                Assert.Equal("ALL", container.Text("securityContext.capabilities.drop[0]"));
            }
        }
    }

    /// <summary>An older API server refuses a server-side apply, which is Helm 4's, of a port without one.</summary>
    [Fact]
    public void Every_port_states_its_protocol()
    {
        Assert.All(Charts.Render().Operator.List("spec.template.spec.containers[0].ports"), port => Assert.Equal("TCP", port.Text("protocol")));
    }

    /// <summary>With the CRDs all clusters would go.</summary>
    [Fact]
    public void The_CRDs_outlive_the_release_and_are_in_the_packed_chart()
    {
        string folder = Directory.CreateTempSubdirectory("k8sconsul-chart-").FullName;
        try
        {
            Helm.Run("package", Charts.Path, "--destination", folder);
            var chart = Charts.Install(Assert.Single(Directory.GetFiles(folder)), []);
            Assert.Contains("consulclusters.k8sconsul.io", chart.OfKind("CustomResourceDefinition").Select(definition => definition.Name));
            Assert.All(chart.OfKind("CustomResourceDefinition"), definition => Assert.Equal("keep", definition.Text("metadata.annotations[\"helm.sh/resource-policy\"]")));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }

        Assert.Empty(Charts.RenderPlain("crds.install=false").OfKind("CustomResourceDefinition"));
    }

    /// <summary>What is in them is tested with the real Prometheus (AlertTests).</summary>
    [Fact]
    public void Dashboard_and_alerts_come_in_the_form_that_is_asked_for()
    {
        Charts plain = Charts.Render();
        Assert.DoesNotContain(plain.Objects, made => made.Name.EndsWith("-dashboard", StringComparison.Ordinal) || made.Name.EndsWith("-alerts", StringComparison.Ordinal));

        Charts all = Charts.Render("monitoring.dashboard.enabled=true", "monitoring.alerts.kind=PrometheusRule", "monitoring.alerts.labels.release=prometheus");
        Manifest dashboard = all.Single("ConfigMap", "consul-operator-dashboard");
        Assert.Equal("1", dashboard.Text("metadata.labels.grafana_dashboard"));
        Assert.Equal(File.ReadAllText(Path.Combine(Charts.Path, "files/dashboard.json")).Trim(), dashboard.Text("data[\"k8sconsul.json\"]").Trim());
        Manifest rules = all.Single("PrometheusRule");
        Assert.Equal(("prometheus", "ConsulWithoutLeader"), (rules.Text("metadata.labels.release"), rules.Text("spec.groups[0].rules[0].alert")));

        string file = Charts.Render("monitoring.alerts.kind=ConfigMap").Single("ConfigMap", "consul-operator-alerts").Text("data[\"k8sconsul.yaml\"]");
        Assert.Equal(File.ReadAllText(Path.Combine(Charts.Path, "files/alerts.yaml")).Trim(), file.Trim());
    }

    [Fact]
    public void Every_value_has_its_type_in_the_schema()
    {
        string schema = File.ReadAllText(Path.Combine(Charts.Path, "values.schema.json"));
        foreach (Match key in Key().Matches(File.ReadAllText(Path.Combine(Charts.Path, "values.yaml"))))
        {
            Assert.Contains($"\"{key.Groups["name"].Value}\": {{", schema);
        }
    }

    [GeneratedRegex("^ {0,2}(?<name>[A-Za-z]+):", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Key();
}
