namespace K8sConsul.Chart.Tests;

public sealed class AddOnTests
{
    private const string ClusterLabel = "[\"k8sconsul.io/cluster\"]";

    [Fact]
    public void Templated_objects_name_their_namespace_run_no_Job_and_fix_no_UID_on_OpenShift()
    {
        IReadOnlyList<Manifest> objects =
            Manifest.Parse(Helm.Run("template", Charts.Path, "-n", "x", "--values", Charts.EverythingFile, "--set", "crds.install=false"));
        Assert.All(objects.Where(one => one.Kind is not ("ClusterRole" or "ClusterRoleBinding" or "PriorityClass")), one =>
            Assert.Equal("x", one.Text("metadata.namespace")));
        Assert.DoesNotContain(objects, one => one.Kind == "Job");
        Assert.All(objects.Where(one => one.Kind is "Deployment" or "Pod").SelectMany(one => one.Flatten()), line =>
            Assert.DoesNotMatch("runAsUser|runAsGroup|fsGroup", line));
    }

    [Theory]
    [InlineData("peersFrom", "8505")]
    [InlineData("apiFrom", "8500 8501 8505")]
    public void The_network_policy_admits_peers_to_their_dedicated_port(string list, string ports)
    {
        Charts chart = Charts.Render($"networkPolicy.enabled=true,networkPolicy.{list}[0].ipBlock.cidr=192.0.2.0/24");

        IEnumerable<Manifest> admitted = chart.Single("NetworkPolicy").List("spec.ingress")
            .Where(rule => rule.Has("from[0]") && rule.List("from").Any(source => source.Has("ipBlock")))
            .SelectMany(rule => rule.List("ports"));
        Assert.Equal(ports, string.Join(' ', admitted.Select(port => port.Text("port"))));
    }

    [Fact]
    public void A_cluster_that_the_user_applies_gets_the_add_ons_in_its_namespace()
    {
        Charts chart = Charts.RenderValues("""
            cluster: {existing: {name: main, namespace: data}}
            global: {tls: {enabled: true}, acls: {manageSystemACLs: true}}
            ui: {ingress: {enabled: true, hosts: [{host: consul.example.org}]}}
            networkPolicy: {enabled: true, apiFrom: [], metricsFrom: [{ipBlock: {cidr: 10.0.0.0/8}}]}
            monitoring: {podMonitor: {enabled: true, labels: {release: prometheus}, token: {secretName: scrape}}}
            syncCatalog: {enabled: true, k8sSourceNamespace: web}
            """);
        Assert.Empty(chart.OfKind("ConfigMap"));
        Assert.Empty(chart.Warned);
        Assert.All(chart.Objects.Where(one => one.Name.StartsWith("main", StringComparison.Ordinal)), one =>
            Assert.Equal("data", one.Text("metadata.namespace")));

        Manifest service = chart.Single("Service", "main-ui");
        Assert.Equal("main", service.Text("spec.selector" + ClusterLabel));
        Assert.Equal("https", Assert.Single(service.List("spec.ports")).Text("targetPort"));
        Assert.Equal("https", chart.Single("Ingress").Text("spec.rules[0].http.paths[0].backend.service.port.name"));

        Manifest monitor = chart.Single("PodMonitor", "main");
        Assert.Equal("prometheus", monitor.Text("metadata.labels.release"));
        Assert.Equal("main.data.svc", monitor.Text("spec.podMetricsEndpoints[port=https].tlsConfig.serverName"));
        Assert.Equal("scrape", monitor.Text("spec.podMetricsEndpoints[port=https].authorization.credentials.name"));

        // A rule without peers admits everybody. Only DNS may be one, and the operator must get in from its own namespace.
        Manifest policy = chart.Single("NetworkPolicy");
        Assert.Equal("main", policy.Text("spec.podSelector.matchLabels" + ClusterLabel));
        Assert.Equal("8600", Assert.Single(policy.List("spec.ingress"), rule => !rule.Has("from[0]")).Text("ports[0].port"));
        Manifest peer = Assert.Single(policy.List("spec.ingress[1].from"), one => one.Has("namespaceSelector"));
        Assert.Equal("shop", peer.Text("namespaceSelector.matchLabels[\"kubernetes.io/metadata.name\"]"));
        Assert.Subset(
            chart.Single("Deployment", "consul-operator").Texts("spec.template.metadata.labels").ToHashSet(),
            peer.Texts("podSelector.matchLabels").ToHashSet());

        Manifest sync = chart.Single("Deployment", "main-sync-catalog").List("spec.template.spec.containers")[0];
        Assert.Equal("https://main.data.svc:8501", sync.Text("env[name=CONSUL_HTTP_ADDR].value"));
        Assert.Equal("sync", sync.Text("env[name=CONSUL_HTTP_TOKEN].valueFrom.secretKeyRef.key"));
        Assert.Contains("-allow-k8s-namespaces=web", sync.List("args").Select(argument => argument.Text("")));
    }
}
