namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>The production example, and what the kubelet does with its probes.</summary>
public sealed partial class KubernetesTests
{
    [Fact]
    [FullTier(Part.Kubernetes)]
    public async Task The_production_example_starts_without_a_Warning_and_only_servers_that_hang_are_restarted()
    {
        const string Restarted = "kubectl get pods -l k8sconsul.io/cluster=consul -o json "
            + "| jq -r '.items[] | select(any(.status.containerStatuses[]; .restartCount > 0)).metadata.name'";
        _cluster = await kubernetes.EmptyAsync();
        try
        {
            await StartProductionExampleAsync();
            await AssertNoWarningAsync();
            await _cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=MeshReady --timeout=60s");
            await AssertMetricsNeedTheirTokenAsync();

            // The third server and the agents have no leader for longer than their liveness probes tolerate a failure.
            await _cluster.RunAsync("for n in 1 2; do kubectl exec consul-server-$n -- sh -c 'kill -STOP $(pidof consul)'; done");
            await TimeAsync("hanging servers are restarted", () => _cluster.PrintsAsync(Restarted, "consul-server-1\nconsul-server-2\n"));
            await _cluster.RunAsync(Ready);
            Assert.Equal("consul-server-1\nconsul-server-2\n", await _cluster.RunAsync(Restarted));
        }
        finally
        {
            await _cluster.RunAsync("kubectl delete priorityclass consul-servers consul-agents --ignore-not-found");
        }
    }

    private async Task StartProductionExampleAsync()
    {
        await _cluster.RunAsync($"helm install k8s-consul '{Checkout.File("charts/k8s-consul")}' --wait");
        await _cluster.RunAsync(
            "kubectl create secret generic s3 --from-literal=AWS_ACCESS_KEY_ID=unused --from-literal=AWS_SECRET_ACCESS_KEY=unused");

        // The nodes share one small machine, and there is no bucket, so the backup does not become due.
        string example = await File.ReadAllTextAsync(Checkout.File("crds/examples/production.yaml"));
        (string Original, string Scaled)[] changes =
        [
            ("requests: {cpu: \"1\", memory: 1Gi}", "requests: {cpu: 100m, memory: 200Mi}"),
            ("raft_multiplier: 1", "raft_multiplier: 5"),
            ("size: 20Gi", "size: 1Gi"),
            ("schedule: \"0 * * * *\"", "schedule: \"0 0 29 2 *\""),
            ("region: eu-west-1", "endpoint: \"http://127.0.0.1:9\""),
        ];
        foreach ((string original, string scaled) in changes)
        {
            Assert.Contains(original, example, StringComparison.Ordinal);
            example = example.Replace(original, scaled, StringComparison.Ordinal);
        }

        await _cluster.ApplyAsync(example);
        await TimeAsync("the production example is Ready", () => _cluster.RunAsync(Ready));
    }

    /// <summary>
    /// Two Warnings are not ours to prevent. The scheduler reports a pod whose claim has no volume yet, and a busy API server sometimes
    /// reports that the address which it has just given to a Service is not allocated. A kubelet sends its events with a delay, so
    /// those about the deleted pods of the test before can arrive after the cluster was emptied. The pods of this test are those that
    /// exist, and those that have been scheduled since then.
    /// </summary>
    private async Task AssertNoWarningAsync()
    {
        string warnings = await _cluster.RunAsync("""
            set -e
            pods=$(kubectl get pods -o jsonpath='{.items[*].metadata.uid}')
            scheduled=$(kubectl get events --field-selector reason=Scheduled -o jsonpath='{.items[*].involvedObject.uid}')
            kubectl get events --field-selector type=Warning,reason!=FailedScheduling,reason!=ClusterIPNotAllocated -o json >events.json
            jq -r --arg pods "$pods $scheduled" '.items[]
              | select(.involvedObject | .kind != "Pod" or (.uid | inside($pods)))
              | "\(.involvedObject.name) \(.reason): \(.message)"' events.json
            """);
        Assert.True(warnings.Length == 0, warnings);
    }

    private async Task AssertMetricsNeedTheirTokenAsync()
    {
        string token = await _cluster.RunAsync("kubectl get secret consul-acl -o jsonpath={.data.metrics} | base64 -d");
        await _cluster.RunAsync(@"kubectl get secret consul-ca-cert -o jsonpath='{.data.tls\.crt}' | base64 -d >ca.pem");
        string addresses = await _cluster.RunAsync("kubectl get pods -l k8sconsul.io/cluster=consul -o jsonpath={.items[*].status.podIP}");
        foreach (string address in addresses.Split(' '))
        {
            string scrape = $"curl -s -o /dev/null -w '%{{http_code}}' --cacert ca.pem --resolve consul.default.svc:8501:{address} "
                + "'https://consul.default.svc:8501/v1/agent/metrics?format=prometheus'";
            Assert.Equal("403", await _cluster.RunAsync(scrape));
            Assert.Equal("200", await _cluster.RunAsync($"{scrape} -H 'Authorization: Bearer {token}'"));
        }
    }
}
