namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>Calls to Kubernetes Services, with and without the transparent proxy.</summary>
public sealed partial class KubernetesTests
{
    private const string PlainNamespace = "plain";

    /// <summary>Each line has an address and the different responses that calls to it get.</summary>
    private const string RoutedResponses = """
        shop blue:8080 green:8081
        two two:8080
        two:9100 two:9100
        two-internal:8000 two:8080
        store-web store-web:8080
        store-cache store-cache:6379
        db-0.db:5432 db-0:5432
        db-1.db:7000 db-1:7000

        """;

    [Fact]
    [FullTier(Part.Mesh)]
    [SharesInstallation]
    public async Task Calls_to_Services_get_the_same_responses_with_and_without_the_mesh()
    {
        await StartAsync(servers: 1, "mesh: {enabled: true}\n  acl: {enabled: true}\n  tls: {mode: auto, httpsOnly: true}");
        await TimeAsync("applications", DeployRoutingAsync);

        foreach (string inNamespace in (string[])[PlainNamespace, "default"])
        {
            // Cluster DNS and kube-proxy learn of a ready pod a moment later than the API server.
            await _cluster.PrintsAsync(RoutingCalls(inNamespace, count: 1, RoutedAddresses()), "^([^ ]+ [a-z0-9-]+:[0-9]+\n){8}$");
            await _cluster.PrintsAsync(RoutingCalls(inNamespace, count: 10, "shop"), "^shop blue:8080 green:8081\n$");

            // The chance that 30 fair choices between blue and green are all alike is 2 in a billion.
            Assert.Equal(RoutedResponses, await _cluster.RunAsync(RoutingCalls(inNamespace, count: 30, RoutedAddresses())));
        }

        await TimeAsync("Jobs", AssertJobIsNoInstanceAsync);

        // The calls above went through the mesh, because the pods take no others.
        Assert.Matches(
            $"^two.default failed ({RefusalCodes})\n$", await _cluster.RunAsync(RoutingCalls(PlainNamespace, count: 1, "two.default")));

        await _cluster.RunAsync("""kubectl patch service shop -p '{"spec": {"selector": {"workload": "green"}}}'""");
        await _cluster.PrintsAsync(RoutingCalls("default", count: 20, "shop"), "^shop green:8081\n$");
        await TimeAsync("zones", AssertCallsStayInTheirZoneAsync);

        await _cluster.RunAsync($"kubectl delete serviceintentions/all namespace/{PlainNamespace} consulcluster/consul --timeout=90s");

        static string RoutedAddresses() =>
            string.Join(' ', RoutedResponses.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(' ')[0]));
    }

    /// <summary>The servers close each connection, so one curl makes a new one for each call.</summary>
    private static string RoutingCalls(string inNamespace, int count, string addresses) =>
        $"kubectl -n {inNamespace} exec deployment/caller -c main -- sh -c 'for address in {addresses}; do "
        + $"echo $address $( (curl -fs --fail-early -m 10 \"http://$address/?[1-{count}]\" || echo failed $?) | sort -u); done'";

    private async Task DeployRoutingAsync()
    {
        await _cluster.RunAsync($"kubectl create namespace {PlainNamespace}");
        await _cluster.ApplyAsync(new RoutingManifests(PlainNamespace, isInMesh: false).Workloads);
        await _cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=MeshReady --timeout=60s");
        await _cluster.ApplyAsync(RoutingManifests.Intentions + "\n---\n" + new RoutingManifests("default", isInMesh: true).Workloads);
        await _cluster.RunAsync("kubectl wait serviceintentions/all --for=condition=Synced --timeout=60s");
        await _cluster.PrintsAsync("kubectl get pods -A -l scenario=routing -o name | wc -l", "^16\n$");
        await _cluster.RunAsync("kubectl wait pods -A -l scenario=routing --for=condition=Ready --timeout=120s");
    }

    private async Task AssertJobIsNoInstanceAsync()
    {
        await _cluster.ApplyAsync(new RoutingManifests(PlainNamespace, isInMesh: false).Job);
        await _cluster.ApplyAsync(new RoutingManifests("default", isInMesh: true).Job);
        await _cluster.PrintsAsync($"kubectl -n {PlainNamespace} logs job/migration -c main", "^two:8080\n$");
        await _cluster.PrintsAsync("kubectl logs job/migration -c main", "^two:8080\n$");

        string instances = await _cluster.RunAsync(
            "kubectl exec consul-server-0 -- consul watch -type=service -service=two | jq -c '[.[].Service.Port]'");
        Assert.Equal("[9100]\n", instances);
    }
}
