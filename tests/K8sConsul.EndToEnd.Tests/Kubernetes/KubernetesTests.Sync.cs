namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>Service sync, as the chart deploys it.</summary>
public sealed partial class KubernetesTests
{
    [Fact]
    [FullTier(Part.Kubernetes)]
    public async Task Services_are_synced_in_both_directions_with_ACLs_and_TLS()
    {
        _cluster = await kubernetes.EmptyAsync();
        await _cluster.RunAsync(
            $"helm install consul '{Checkout.File("charts/k8s-consul")}' --set global.name=consul,global.tls.enabled=true "
            + "--set global.acls.manageSystemACLs=true,syncCatalog.enabled=true,syncCatalog.cleanupNodeOnRemoval=true");
        await _cluster.PrintsAsync("kubectl exec consul-server-0 -- consul catalog services", "\nkubernetes-default\n");
        await _cluster.RunAsync("kubectl exec consul-server-0 -- consul services register -name=db -address=192.0.2.9");
        await _cluster.PrintsAsync("kubectl get service db -o jsonpath={.spec.externalName}", @"^db\.service\.consul");
        await _cluster.RunAsync("helm test consul");

        await _cluster.RunAsync("helm uninstall consul");
        await _cluster.PrintsAsync("kubectl get services -o name", "^service/kubernetes\n$");
    }
}
