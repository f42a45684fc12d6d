using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>What applications see during ordinary operation: rollouts, drains, upgrades and a lost node.</summary>
public sealed partial class KubernetesTests
{
    private const string WebAddresses = "dig +short +tries=1 +time=1 web.service.consul";

    public static TheoryData<string> EarlierReleases =>
    [
        Release.Previous.Commit,
        Release.BeforeRehearsals.Commit,
        Release.BeforeKeyHistory.Commit,
        Release.BeforeClusterIds.Commit,
        Release.BeforeGateways.Commit,
        Release.BeforeMesh.Commit,
    ];

    public static TheoryData<string> NewestAndOldestRelease => [Release.Previous.Commit, Release.BeforeMesh.Commit];

    [Fact]
    [FullTier(Part.Kubernetes)]
    [SharesInstallation]
    public async Task No_request_by_name_fails_during_rollouts_and_a_drain()
    {
        await StartAsync(servers: 3, "dns: {forwarding: manage}\n  acl: {enabled: true}");
        await DeployWebAsync();
        var requests = new RequestsByName(_cluster);
        await requests.StartAsync();
        await using var application = new DotnetApplication(_cluster, _consul, await SecretEntryAsync("consul-acl", "bootstrap"));
        await application.StartAsync();
        await application.AssertFollowsClusterAsync("before");

        await WithoutFailureAsync("Deployment rollout", "kubectl rollout restart deployment/web && kubectl rollout status deployment/web");
        await WithoutFailureAsync(
            "agent rollout", "kubectl rollout restart daemonset/consul-client && kubectl rollout status daemonset/consul-client");
        await TimeAsync(".NET packages after the rollouts", () => application.AssertFollowsClusterAsync("after"));
        await application.AssertOtherInstanceTakesOverAsync();
        string node = await NodeOfWebAsync();
        await WithoutFailureAsync(
            "drain", $"kubectl drain {node} --ignore-daemonsets --delete-emptydir-data && kubectl rollout status deployment/web");

        async Task WithoutFailureAsync(string what, string command)
        {
            await TimeAsync(what, () => _cluster.RunAsync(command));
            await _cluster.PrintsAsync("kubectl get pods -l app=web --no-headers", @"^(web-\S+ +1/1 +Running .*\n){2}$");
            Tell($"{await requests.AssertNoneFailedAsync()} requests so far, none failed");
        }
    }

    [Theory]
    [MemberData(nameof(NewestAndOldestRelease))]
    [FullTier(Part.Upgrades)]
    public async Task An_upgrade_from_an_earlier_release_keeps_data_and_quorum(string commit)
    {
        var release = new Release(commit);
        _cluster = await kubernetes.EmptyAsync();
        await _cluster.ControlAsync($"load {release.Image}");
        await _cluster.RunAsync($"helm install k8s-consul '{release.Chart}' --set operator.image={release.Image}");
        await CreateAsync(servers: 3);
        await DeployWebAsync();
        await HealthyAsync();

        await using var writes = new PausedWrites(_consul);
        string image = Containers.ImageUnderTest();
        await TimeAsync("helm upgrade from " + commit, () => ReplaceServersAsync(
            $"helm upgrade k8s-consul '{Checkout.File("charts/k8s-consul")}' --reuse-values --set operator.image={image}"));
        await _cluster.PrintsAsync(
            "kubectl get pods -l k8sconsul.io/cluster -o jsonpath='{.items[*].spec.containers[0].image}'", $"^({image} ?){{6}}$");
        await HealthyAsync();
        await EndWithoutOutageAsync(writes);
    }

    [Theory]
    [MemberData(nameof(EarlierReleases))]
    [FullTier(Part.Upgrades)]
    [SharesInstallation]
    public async Task A_cluster_that_pins_an_earlier_image_runs_under_this_operator(string commit)
    {
        var release = new Release(commit);
        _cluster = await kubernetes.InstalledAsync();
        await _cluster.ControlAsync($"load {release.Image}");
        await CreateAsync(servers: 1, $"image: {release.Image}\n  acl: {{enabled: true}}");
        await DeployWebAsync();
        await _cluster.PrintsAsync(
            WebAddresses + " @$(kubectl get service consul-dns -o jsonpath={.spec.clusterIP})", @"^(10\.245\..*\n){2}$");
    }

    [Fact]
    [FullTier(Part.Kubernetes)]
    [SharesInstallation]
    public async Task Gossip_encryption_is_turned_on_without_a_failed_request()
    {
        await StartAsync(servers: 3, "dns: {forwarding: manage}\n  gossip: {encryption: false}");
        await DeployWebAsync();
        var requests = new RequestsByName(_cluster);
        await requests.StartAsync();
        await TimeAsync("gossip encryption", () => ReplaceServersAsync(async () =>
        {
            const string Stage = "kubectl get consulcluster/consul -o jsonpath={.status.gossipStage}";
            await _cluster.RunAsync("""kubectl patch consulcluster/consul --type=merge -p '{"spec": {"gossip": {"encryption": true}}}'""");
            await _cluster.PrintsAsync(Stage, "^(Send|On)$");
            await _cluster.PrintsAsync(Stage, "^On$");
        }));
        await _cluster.PrintsAsync("kubectl exec consul-server-0 -- consul keyring -list", @"\[6/6\]");
        Tell($"{await requests.AssertNoneFailedAsync()} requests, none failed");
    }

    [Fact]
    [FullTier(Part.Kubernetes)]
    [SharesInstallation]
    public async Task The_lost_node_of_the_leader_leaves_DNS_and_the_catalog_and_its_server_is_replaced_on_request()
    {
        await StartAsync(servers: 3);
        await DeployWebAsync();
        await HealthyAsync();
        string node = await NodeOfWebAsync();
        string server = await PodFieldAsync(node, "server", "metadata.name");
        string agent = await PodFieldAsync("node1", "client", "status.podIP");
        await MakeLeaderAsync(server);

        // In its first 30 seconds, a server gives the restart grace even to an agent that has crashed.
        const string Ages = ".items[].status.containerStatuses[0].state.running.startedAt | now - fromdate";
        await _cluster.PrintsAsync(
            $"kubectl get pods -l app.kubernetes.io/component=server -o json | TZ=UTC jq '[{Ages}] | min > 30'", "^true$");

        try
        {
            await TimeAsync("the node's pods leave DNS", async () =>
            {
                await _cluster.ControlAsync("stop-node " + node);
                await _cluster.PrintsAsync($"{WebAddresses} -p 8600 @{agent}", $@"^(10\.245\.(?!{node[^1]}\.).*\n)+$");
            });
            await _cluster.RunAsync("kubectl delete node " + node);
            await _cluster.PrintsAsync($"curl -sf -m 5 {agent}:8500/v1/catalog/node/{node}", "^null$");
            await _cluster.PrintsAsync("kubectl get consulcluster/consul -o jsonpath={.status.conditions}", "k8sconsul.io/replace-server");
            string claim = await _cluster.RunAsync($"kubectl get pvc data-{server} -o jsonpath={{.metadata.uid}}");
            await _cluster.RunAsync($"kubectl annotate consulcluster/consul k8sconsul.io/replace-server={server}:{claim}");
            await TimeAsync("the server is replaced", HealthyAsync);
        }
        finally
        {
            await _cluster.ControlAsync("start-node " + node);
        }
    }

    /// <summary>An application registers a TTL check at the Service and updates it there, each time on a new connection.</summary>
    private async Task AssertPodKeepsItsAgentAsync()
    {
        const string Script = """
            set -e
            curl -fsS -X PUT -d "{\"Name\": \"own\", \"TTL\": \"1m\"}" consul:8500/v1/agent/check/register
            for _ in $(seq 30); do curl -fsS -X PUT consul:8500/v1/agent/check/pass/own; done
            curl -fsS -X PUT consul:8500/v1/agent/check/deregister/own
            """;
        await _cluster.RunAsync(
            $"kubectl run own --image={Containers.ImageUnderTest()} --image-pull-policy=Never --restart=Never --command -- sh -c '{Script}'");
        await _cluster.PrintsAsync("kubectl get pod own -o jsonpath={.status.phase}", "Succeeded|Failed");
        Assert.Equal("Succeeded", await _cluster.RunAsync("kubectl logs own; kubectl get pod own -o jsonpath={.status.phase}"));
    }

    private async Task MakeLeaderAsync(string server)
    {
        string id = await _cluster.RunAsync(
            $"""curl -sf {_consul}/v1/operator/raft/configuration | jq -j '.Servers[] | select(.Node == "{server}" and (.Leader | not)).ID'""");
        if (id.Length > 0)
        {
            await _cluster.RunAsync($"curl -sf -X POST '{_consul}/v1/operator/raft/transfer-leader?id={id}'");
        }

        await _cluster.PrintsAsync("kubectl get consulcluster/consul -o jsonpath={.status.leader}", $"^{server}$");
    }

    private async Task EndWithoutOutageAsync(PausedWrites writes)
    {
        (int count, TimeSpan pause) = await writes.EndAsync();
        Tell($"{count} writes meanwhile, none lost, longest pause {pause.TotalSeconds:0.0} s");
        Tell($"failed requests: {string.Join("; ", writes.Failures)}");
        Assert.InRange(pause, TimeSpan.Zero, WriteLoad.Outage);
    }

    private Task<string> DeployWebAsync() => _cluster.RunAsync($"kubectl apply -f '{Checkout.File("crds/examples/web.yaml")}'");

    /// <summary>The last node with a pod of <c>web</c>. The scheduler spreads the two, so it is not node1.</summary>
    private Task<string> NodeOfWebAsync() =>
        _cluster.RunAsync("kubectl get pods -l app=web --sort-by=.spec.nodeName -o jsonpath='{.items[-1].spec.nodeName}'");

    private Task<string> PodFieldAsync(string node, string component, string field) => _cluster.RunAsync(
        $"kubectl get pods -l app.kubernetes.io/component={component} --field-selector spec.nodeName={node} -o jsonpath={{.items[0].{field}}}");
}
