namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>Datacenters that are joined.</summary>
public sealed partial class KubernetesTests
{
    /// <summary>One is reached at ports of its node, the other at a load balancer. The test plays the cloud that makes it, with the node's address, as small clouds do. The second copies the tokens of the first.</summary>
    [Fact]
    [FullTier(Part.Kubernetes)]
    [SharesInstallation]
    public async Task Two_datacenters_join_and_answer_for_each_other()
    {
        await StartAsync(servers: 1, "acl: {enabled: true}\n  federation: {expose: NodePort}");
        string address = await _cluster.RunAsync("kubectl get consulcluster/consul -o jsonpath={.status.federation.addresses[*]}");
        Assert.Matches("^[0-9.]+:3[0-9]{4}$", address);
        string node = address.Split(':')[0];

        await _cluster.ApplyAsync($$"""
            apiVersion: k8sconsul.io/v1alpha1
            kind: ConsulCluster
            metadata: {name: other}
            spec:
              datacenter: dc2
              servers: {replicas: 1, storage: {size: 1Gi} }
              agents: {enabled: false}
              gossip: {secretName: consul-gossip}
              acl: {enabled: true, secretName: consul-acl, secretKey: bootstrap}
              federation: {expose: LoadBalancer, join: ["{{address}}"], primaryDatacenter: dc1}
            """);
        await _cluster.PrintsAsync($"{FederatedOf("other")}", "^NoAddress: other-server-0-wan has no address yet");
        await _cluster.RunAsync("kubectl wait consulcluster/other --for=condition=Ready --timeout=240s");
        await TimeAsync("another datacenter joins", async () =>
        {
            await _cluster.RunAsync("""
                kubectl get service other-server-0-wan -o json | jq '.status.loadBalancer.ingress = [{ip: "NODE"}]' >service.json
                kubectl replace --raw /api/v1/namespaces/default/services/other-server-0-wan/status -f service.json
                """.Replace("NODE", node, StringComparison.Ordinal));
            await _cluster.PrintsAsync($"{FederatedOf("consul")}; {FederatedOf("other")}", "^Joined: joined with dc2\nJoined: joined with dc1\n$");
        });
        foreach (string server in (string[])["consul-server-0", "other-server-0"])
        {
            await _cluster.PrintsAsync(
                $"kubectl exec {server} -- consul members -wan | sort", $"consul-server-0.dc1 +{address} +alive .*\nother-server-0.dc2 +{node}:8302 +alive ");
        }

        await _cluster.PrintsAsync("kubectl exec consul-server-0 -- consul catalog datacenters", "^dc1\ndc2\n$");
        await _cluster.PrintsAsync("kubectl exec consul-server-0 -- consul catalog nodes -datacenter=dc2", "other-server-0 ");
        await _cluster.PrintsAsync("kubectl exec other-server-0 -- consul catalog nodes -datacenter=dc1", "consul-server-0 ");
        await _cluster.PrintsAsync(
            "kubectl exec other-server-0 -- consul acl token list | grep -o 'agent of default/[a-z]*' | sort", "^agent of default/consul\nagent of default/other\n$");
    }

    private static string FederatedOf(string cluster) =>
        $$"""kubectl get consulcluster/{{cluster}} -o jsonpath='{range .status.conditions[?(@.type=="Federated")]}{.reason}: {.message}{"\n"}{end}'""";
}
