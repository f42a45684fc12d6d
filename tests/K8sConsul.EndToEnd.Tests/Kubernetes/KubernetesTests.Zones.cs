namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>docs/guides/zones.md, with the localities that the registrator takes from the nodes' labels.</summary>
public sealed partial class KubernetesTests
{
    /// <summary>Needs the workloads of <see cref="RoutingManifests"/> in the mesh.</summary>
    private async Task AssertCallsStayInTheirZoneAsync()
    {
        string node = await _cluster.RunAsync("kubectl get pods -l app=caller -o jsonpath={.items[0].spec.nodeName}");
        string near = await _cluster.RunAsync(
            $"kubectl get pods -l app=db --field-selector spec.nodeName={node} -o jsonpath={{.items[0].metadata.name}}");
        string calls = RoutingCalls("default", count: 30, "db-any");
        await _cluster.ApplyAsync(new RoutingManifests("default", isInMesh: true).AnyDb);
        await _cluster.PrintsAsync(calls, "^db-any db-0:5432 db-1:5432\n$");

        await _cluster.ApplyAsync("""
            apiVersion: consul.hashicorp.com/v1alpha1
            kind: ProxyDefaults
            metadata: {name: global}
            spec: {prioritizeByLocality: {mode: failover}}
            """);
        await _cluster.PrintsAsync(calls, $"^db-any {near}:5432\n$");
        await _cluster.RunAsync("kubectl delete proxydefaults/global --timeout=60s");
    }
}
