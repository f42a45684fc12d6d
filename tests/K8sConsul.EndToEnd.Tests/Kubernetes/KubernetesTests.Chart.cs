namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>What Helm and GitOps tools do to a release with a cluster.</summary>
public sealed partial class KubernetesTests
{
    private const string OwnCluster = "--set global.name=consul,server.replicas=1";
    private const string IsReady = """kubectl get consulcluster/consul -o jsonpath='{.status.conditions[?(@.type=="Ready")].status}'""";

    private static string ChartFolder => $"'{Checkout.File("charts/k8s-consul")}'";

    [Fact]
    [FullTier(Part.Platform)]
    public async Task On_an_ordinary_day_an_upgrade_without_the_values_takes_nothing_away()
    {
        _cluster = await kubernetes.EmptyAsync();
        await _cluster.RunAsync(
            $"helm install consul {ChartFolder} --wait --set global.name=consul,server.replicas=3,client.enabled=true,"
            + "global.gossipEncryption.autoGenerate=true,dns.forwarding=manage");
        await DeployWebAsync();
        var requests = new RequestsByName(_cluster);
        await requests.StartAsync();

        string upgrade = $"helm upgrade consul {ChartFolder} --wait --set operator.replicas=1";
        Assert.Contains("pass global.name=consul", await _cluster.RunAsync($"! {upgrade} 2>&1"), StringComparison.Ordinal);
        string refusal = await _cluster.RunAsync($"! {upgrade},global.name=consul 2>&1");
        Assert.Contains("pass server.replicas=3", refusal, StringComparison.Ordinal);
        await _cluster.RunAsync($"helm get values consul -o yaml >values.yaml && {upgrade} -f values.yaml");

        await _cluster.PrintsAsync("kubectl exec consul-server-0 -- consul keyring -list", @"\[6/6\]");
        Tell($"{await requests.AssertNoneFailedAsync()} requests, none failed");
    }

    [Fact]
    [FullTier(Part.Platform)]
    public async Task On_an_ordinary_day_Helm_waits_for_its_cluster_and_brings_it_back()
    {
        _cluster = await kubernetes.EmptyAsync();
        await _cluster.RunAsync($"helm install consul {ChartFolder} --wait {OwnCluster}");
        Assert.Equal("True", await _cluster.RunAsync(IsReady));

        await _cluster.RunAsync($"kubectl delete consulcluster/consul && helm upgrade consul {ChartFolder} {OwnCluster}");
        await _cluster.PrintsAsync(IsReady, "^True$");

        await _cluster.RunAsync("kubectl rollout restart deployment/consul-operator && helm uninstall consul --wait");
        await _cluster.LacksAsync("kubectl get pods,deployments,consulclusters -o name");
    }

    [Fact]
    [FullTier(Part.Platform)]
    public async Task On_an_ordinary_day_a_sync_brings_a_deleted_cluster_back()
    {
        _cluster = await kubernetes.EmptyAsync();
        await _cluster.RunAsync($"helm template consul {ChartFolder} --no-hooks {OwnCluster} >release.yaml");
        try
        {
            await _cluster.RunAsync("kubectl apply --server-side -f release.yaml");
            await _cluster.PrintsAsync(IsReady, "^True$");

            await _cluster.RunAsync("kubectl delete consulcluster/consul");
            await _cluster.PrintsAsync("! kubectl diff --server-side -f release.yaml", "consul-installer");
            await _cluster.RunAsync("kubectl apply --server-side -f release.yaml");
            await _cluster.PrintsAsync(IsReady, "^True$");
        }
        finally
        {
            // Helm does not know this release, so nothing else removes it.
            await _cluster.TryRunAsync("kubectl delete consulcluster --all --timeout=120s");
            await _cluster.RunAsync("kubectl delete --ignore-not-found -f release.yaml");
        }
    }
}
