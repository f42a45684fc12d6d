namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>Settings of other platforms that only running pods can check.</summary>
public sealed partial class KubernetesTests
{
    [Fact]
    [FullTier(Part.Kubernetes)]
    public async Task A_namespaced_release_runs_with_any_UID_and_a_host_path_and_its_namespace_can_be_deleted()
    {
        _cluster = await kubernetes.EmptyAsync();
        await _cluster.RunAsync("kubectl taint node node3 dedicated=other:NoSchedule");
        try
        {
            await _cluster.RunAsync(
                $"helm install k8s-consul '{Checkout.File("charts/k8s-consul")}' -n team --create-namespace "
                + "--set 'operator.watchNamespaces={team}'");
            await _cluster.RunAsync(CrdsAreServed);
            await _cluster.ApplyAsync("""
                apiVersion: k8sconsul.io/v1alpha1
                kind: ConsulCluster
                metadata: {name: consul, namespace: team}
                spec:
                  ui: {enabled: true}
                  agents: {dataDirectoryHostPath: /var/lib/consul}
                  servers:
                    replicas: 1
                    podTemplate: {spec: {securityContext: {runAsUser: 1000660000, runAsGroup: 0, fsGroup: 1000660000}}}
                """);
            await _cluster.RunAsync(Ready + " -n team");
            Assert.Equal("1000660000\n", await _cluster.RunAsync("kubectl -n team exec consul-server-0 -- id -u"));
            await _cluster.PrintsAsync("kubectl -n team exec consul-server-0 -- consul members", "(node[123] .* alive +client .*\n){3}");
            await _cluster.RunAsync(
                "kubectl -n team get pods -l k8sconsul.io/cluster -o json | jq -r .items[].status.podIP | xargs -I IP curl -fsS IP:8500/ui/");
        }
        finally
        {
            await _cluster.RunAsync("kubectl taint node node3 dedicated-; kubectl delete namespace team --timeout=120s");
        }
    }
}
