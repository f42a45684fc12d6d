namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>DNS through the Service, and <c>consul status</c>, while no server runs.</summary>
public sealed partial class KubernetesTests
{
    [Fact]
    [FullTier(Part.Kubernetes)]
    [SharesInstallation]
    public async Task The_DNS_Service_keeps_answering_while_all_servers_are_deleted()
    {
        await StartAsync(servers: 3, "acl: {enabled: true}");
        await DeployWebAsync();
        await _cluster.RunAsync($"sed s/web/cold/ '{Checkout.File("crds/examples/web.yaml")}' | kubectl apply -f -");
        string dns = await _cluster.RunAsync("kubectl get service consul-dns -o jsonpath={.spec.clusterIP}");
        string server = await _cluster.RunAsync("kubectl get pod consul-server-0 -o jsonpath={.status.podIP}");
        string agent = await PodFieldAsync("node1", "client", "status.podIP");

        // Only a server is asked for "cold", so no agent has a view of it.
        await _cluster.PrintsAsync($"dig +short +tries=1 -p 8600 @{server} cold.service.consul", @"^(10\.245\..*\n){2}$");
        await _cluster.PrintsAsync($"dig +short +tries=1 @{dns} web.service.consul", @"^(10\.245\..*\n){2}$");
        string ask = $$"""
            ask() { dig +tries=1 +time=3 @{{dns}} "$1.service.consul" | grep -o 'status: [A-Z]*' || echo "no answer for $1"; }
            """;
        try
        {
            // The client runs from the deletion until an agent has given up on the servers.
            string meanwhile = await _cluster.RunAsync($"""
                {ask}
                kubectl cordon -l kubernetes.io/hostname >/dev/null
                kubectl delete pods -l app.kubernetes.io/component=server --wait=false >/dev/null
                while [ $SECONDS -lt 120 ]; do
                  for _ in $(seq 10); do ask web; done
                  case $(curl -s -m 1 {agent}:8500/v1/status/leader) in 'No known Consul servers'*) exit 0 ;; esac
                done
                exit 1
                """);
            Assert.Equal(["status: NOERROR"], meanwhile.TrimEnd().Split('\n').Distinct(StringComparer.Ordinal));

            await _cluster.RunAsync($"curl -fsS -m 5 '{agent}:8500/v1/status/leader?ready'");
            string after = await _cluster.RunAsync($"{ask}\nfor _ in $(seq 30); do ask web; ask cold; done");
            Assert.Equal(Enumerable.Repeat("status: NOERROR", 60), after.TrimEnd().Split('\n'));
            await _cluster.PrintsAsync($"dig +short +tries=1 @{dns} cold.service.consul", @"^(10\.245\..*\n){2}$");
            await _cluster.PrintsAsync($"{ask}\nask nobody", "^status: SERVFAIL\n$");
            Assert.Equal("3", await _cluster.RunAsync("kubectl get daemonset consul-client -o jsonpath={.status.numberReady}"));
            await TimeAsync("consul status", AssertStatusLeadsToPendingServersAsync);
        }
        finally
        {
            await _cluster.RunAsync("kubectl uncordon -l kubernetes.io/hostname");
        }

        await _cluster.PrintsAsync($"dig +tries=1 @{dns} nobody.service.consul", "status: NXDOMAIN");
    }

    /// <summary>Runs the command where docs/operate/kubernetes.md says, and then follows its next step.</summary>
    private async Task AssertStatusLeadsToPendingServersAsync()
    {
        const string NextStep = "kubectl describe consulcluster";
        await _cluster.PrintsAsync(
            StatusIn("daemonset/consul-client"),
            $"Problem: The agent reaches no server.* Next: Start the servers if they are down.*\"{NextStep}\".* exit 2\n$");
        await _cluster.PrintsAsync(NextStep, "consul-server-[012] is Pending .*unschedulable");
    }
}
