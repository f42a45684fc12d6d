using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>Chart and operator on a real Kubernetes, with three nodes and CoreDNS.</summary>
[TestCaseOrderer(typeof(SharedInstallationFirst))]
public sealed partial class KubernetesTests(SharedKubernetes kubernetes, ITestOutputHelper output)
    : IClassFixture<SharedKubernetes>, IDisposable
{
    /// <summary>The exit codes of curl for a call that its peer turns down. A bad URL or name, or a timeout, gives another.</summary>
    private const string RefusalCodes = "1|7|22|52|55|56";

    /// <summary>Follows a call of <c>curl -f</c>.</summary>
    private const string OrRefused = $"|| case $? in {RefusalCodes}) echo refused ;; *) echo \"curl failed with $?\" ;; esac";

    public void Dispose() => kubernetes.EndTest(TestContext.Current.TestState?.Result);

    /// <summary>What README.md tells a new user to type, in its order. CI has made the image.</summary>
    [Fact]
    public async Task The_commands_of_the_README_give_pods_a_name_in_cluster_DNS()
    {
        KubernetesCluster cluster = _cluster = await kubernetes.EmptyAsync();
        Assert.Equal("docker build -t k8s-consul .", Readme.Kubernetes[0]);
        foreach (string command in Readme.Kubernetes.Skip(1).SkipLast(1))
        {
            await cluster.RunAsync($"cd '{Checkout.Root}' && {command}");
        }

        Assert.EndsWith("nslookup web.service.consul", Readme.Kubernetes[^1]);
        await TimeAsync("CoreDNS resolves the name", () => cluster.PrintsAsync(Readme.Kubernetes[^1], @"(?s)(Address: 10\.245\..*){2}"));
        await cluster.PrintsAsync("kubectl exec consul-server-0 -- consul members", "(consul-server-[012] .* alive +server .*\n){3}");
        await cluster.PrintsAsync("kubectl exec consul-server-0 -- consul catalog services", "\nweb\n");
        await cluster.RunAsync("helm test k8s-consul");
        await AssertPodKeepsItsAgentAsync();

        string dns = await cluster.RunAsync("kubectl get service consul-dns -o jsonpath={.spec.clusterIP}");
        string addresses = $"kubectl exec consul-server-0 -- nslookup -type=a web.service.consul {dns} | grep -c '^Address: 10[.]245[.]'";
        await cluster.PrintsAsync(addresses, "^2\n$");
        await cluster.RunAsync("kubectl scale deployment/web --replicas=3 && kubectl rollout status deployment/web --timeout=60s");
        await TimeAsync("a ready pod is in the catalog and in DNS", () => cluster.PrintsAsync(addresses, "^3\n$"));
        await cluster.RunAsync("kubectl delete deployment/web --wait=false");
        await TimeAsync(
            "the pods of a deleted Deployment are gone",
            () => cluster.PrintsAsync($"dig +tries=1 @{dns} web.service.consul", "status: NXDOMAIN"));
    }

    /// <summary>The chart of before the operator made the servers itself. Its values and its data are kept, and the servers are replaced one after the other.</summary>
    [Fact]
    [FullTier(Part.Upgrades)]
    public async Task A_release_of_before_the_operator_is_upgraded_and_keeps_its_data()
    {
        KubernetesCluster cluster = await kubernetes.EmptyAsync();
        string before = Path.Combine(AppContext.BaseDirectory, "Kubernetes", "k8s-consul-0.1.0.tgz");
        string values = $"--set global.name=consul,global.image={Containers.ImageUnderTest()},server.replicas=3,client.enabled=true";

        await cluster.RunAsync($"helm install consul '{before}' {values}");
        await cluster.PrintsAsync("kubectl exec consul-server-0 -- consul members", "(consul-server-[012] .* alive +server .*\n){3}node1 .* alive +client ");
        await cluster.PrintsAsync("kubectl exec consul-server-0 -- consul kv put kept safe", "Success!");
        const string Servers = "kubectl get statefulset consul-server -o jsonpath='{.metadata.uid}'";
        string servers = await cluster.RunAsync(Servers);

        await cluster.RunAsync($"helm upgrade consul '{Checkout.File("charts/k8s-consul")}' {values}");
        Assert.Equal(servers, await cluster.RunAsync(Servers));
        await cluster.PrintsAsync("kubectl get pods -l k8sconsul.io/cluster=consul,app.kubernetes.io/component=server", "(consul-server-[012] +1/1 .*\n){3}");
        await cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=Ready --timeout=240s");
        await cluster.PrintsAsync("kubectl exec consul-server-1 -- consul kv get kept", "^safe\n$");
        await cluster.RunAsync("helm test consul");

        // The data outlives the release.
        await cluster.RunAsync("helm uninstall consul --wait");
        await cluster.LacksAsync("kubectl get pods,consulclusters -o name");
        await cluster.PrintsAsync("kubectl get persistentvolumeclaims", "(data-consul-server-[012] +Bound .*\n){3}");
    }
}
