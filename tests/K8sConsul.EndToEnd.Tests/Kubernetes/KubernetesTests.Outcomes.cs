namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>What an operator sees while a controller cannot do its work.</summary>
public sealed partial class KubernetesTests
{
    [Fact]
    [FullTier(Part.Kubernetes)]
    [SharesInstallation]
    public async Task A_registrator_without_the_API_server_is_named_with_its_node_and_no_request_by_name_fails()
    {
        const string Phase = "kubectl get consulcluster/consul -o jsonpath='{.status.phase} {.status.message}'";
        await StartAsync(servers: 1, "dns: {forwarding: manage}\n  acl: {enabled: true}");
        await DeployWebAsync();
        var requests = new RequestsByName(_cluster);
        await requests.StartAsync();
        string node = await NodeOfWebAsync();
        string pod = await PodFieldAsync(node, "client", "metadata.name");
        string address = await PodFieldAsync(node, "client", "status.podIP");
        string failingWatches = $"curl -sf -m 5 http://{address}:8504/metrics | grep '^k8sconsul_watches_failing.*Pod'";

        // The table raw comes before kube-proxy's translation, so the rule sees the address of the Service.
        string api = await _cluster.RunAsync("kubectl get service kubernetes -o jsonpath={.spec.clusterIP}");
        string iptables = RawTableOf(node);
        string rule = $"PREROUTING -s {address} -d {api} -j DROP";
        await _cluster.RunAsync($"{iptables} -I {rule}");
        try
        {
            await TimeAsync("consul status", () => _cluster.PrintsAsync(
                StatusIn("consul-server-0"),
                $"cannot follow its pods.* the registrator on {node}.* Next: Check its connection to the Kubernetes API.* exit 1\n$"));
            await TimeAsync("kubectl get", () => _cluster.PrintsAsync(Phase, $"^Degraded {node}: A registrator"));
            await _cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=Ready --timeout=30s");
            await _cluster.PrintsAsync(failingWatches, @"\} 1\n");
            await _cluster.PrintsAsync($"kubectl get pod {pod} --no-headers", " 2/2 +Running +0 ");
        }
        finally
        {
            await _cluster.RunAsync($"{iptables} -D {rule}");
        }

        await TimeAsync("recovery", () => _cluster.PrintsAsync(Phase, "^Ready"));
        await _cluster.PrintsAsync(failingWatches, @"\} 0\n");
        Tell($"{await requests.AssertNoneFailedAsync()} requests, none failed");
    }

    /// <summary>The command iptables, for the table <c>raw</c> of a node.</summary>
    private static string RawTableOf(string node) => $"nsenter --net=/run/netns/bed-{node} {Testbed.Program("iptables")} -w -t raw";

    /// <summary>Prints the screen of <c>consul status</c> as one line, because it wraps them. An exit code other than 0 follows.</summary>
    private static string StatusIn(string pod) =>
        $"kubectl exec {pod} -c consul -- consul status -timeout=30s | tr -s '\\n ' ' ' || echo exit $?";
}
