using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>An unproven change stays on the one pod that was chosen for it. Each is undone as the status advises.</summary>
public sealed partial class KubernetesTests
{
    /// <summary>The kubelet stops the container once, after 15 seconds, and it exits with 0.</summary>
    private const string FailsLate = "labels: {change: bad}, podTemplate: {spec: {containers: [{name: consul, livenessProbe: {"
        + "exec: {command: [sh, -c, \"test -e /tmp/failed || ! touch /tmp/failed\"]}, initialDelaySeconds: 15, failureThreshold: 1}}]}}";

    private const string MemberUids = "kubectl get pods -l hasDNS -o jsonpath={.items[*].metadata.uid}";
    private const string ChangedMembers = "kubectl get pods -l hasDNS,change -o jsonpath={.items[*].metadata.name}";

    [Fact]
    [FullTier(Part.Platform)]
    [SharesInstallation]
    public async Task An_unproven_change_stays_on_one_pod_and_fails_no_request()
    {
        await StartAsync(servers: 3, $"acl: {{enabled: true}}\n  tls: {{mode: auto}}\n  {Managed}");
        await DeployWebAsync();
        var requests = new RequestsByName(_cluster);
        await requests.StartAsync();
        await using var writes = new PausedWrites(_consul, await SecretEntryAsync("consul-acl", "bootstrap"));

        await AssertRefusedAsync("agents: {priorityClassName: misspelt}", "no PriorityClass", "agents: {priorityClassName: null}");
        await AssertPolicyStopsNoPodAsync();
        await TimeAsync("a cordoned node leaves the Services and returns", AssertCordonedNodeLeavesServicesAsync);
        await ChangeSpecAsync("rollout: {canarySeconds: 40}");
        await TimeAsync("an agent fails late, and is taken back", AssertAgentIsTakenBackAsync);
        await TimeAsync("a refusal pauses the agents", AssertRefusalPausesAgentsAsync);
        await TimeAsync("a server fails late, and another is evicted", AssertEvictedServerLacksChangeAsync);
        await ChangeSpecAsync("rollout: {canarySeconds: 5}");
        await TimeAsync("a server below the partition is evicted", AssertPartitionOutlastsEvictionAsync);
        await TimeAsync("a server is replaced, and another is evicted", AssertEvictionAwaitsVoteAsync);

        await _cluster.LacksAsync("kubectl get consulcluster consul -o jsonpath={.status.problems}", "empty-lookups");
        Tell($"{await requests.AssertNoneFailedAsync()} requests by name, none failed");
        Tell($"{(await writes.EndAsync()).Count} writes, none lost");
    }

    private static string Eviction(string server)
    {
        string eviction = $$$"""{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "{{{server}}}"}}""";
        return $"echo '{eviction}' | kubectl create -f - --raw /api/v1/namespaces/default/pods/{server}/eviction";
    }

    private async Task AssertPolicyStopsNoPodAsync()
    {
        await _cluster.ApplyAsync("""
            apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingAdmissionPolicy
            metadata: {name: registries}
            spec:
              matchConstraints:
                resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
              validations:
                - expression: "object.spec.containers.all(c, !c.image.startsWith('forbidden/'))"
                  message: this registry is not allowed
            ---
            apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingAdmissionPolicyBinding
            metadata: {name: registries}
            spec: {policyName: registries, validationActions: [Deny]}
            """);
        try
        {
            string image = "forbidden/" + Containers.ImageUnderTest();
            await _cluster.PrintsAsync($"! kubectl run probe --image={image} --dry-run=server 2>&1", "is not allowed");
            await AssertRefusedAsync("image: " + image, "this registry is not allowed", "image: null");
        }
        finally
        {
            await _cluster.RunAsync("kubectl delete validatingadmissionpolicy,validatingadmissionpolicybinding registries");
        }
    }

    private async Task AssertCordonedNodeLeavesServicesAsync()
    {
        const string AgentsInService = "kubectl get endpointslices -l kubernetes.io/service-name=consul-dns -o json | jq -j "
            + "'[.items[].endpoints[] | select(.targetRef.name | startswith(\"consul-client\")) | .nodeName] | sort | join(\" \")'";
        await _cluster.RunAsync("kubectl cordon node3");
        await _cluster.PrintsAsync(AgentsInService, "^node1 node2$");
        await _cluster.RunAsync("kubectl cordon node1 node2");
        await _cluster.PrintsAsync(AgentsInService, "^node1 node2 node3$");
        await _cluster.RunAsync("kubectl uncordon node1 node2");
        await _cluster.PrintsAsync(AgentsInService, "^node1 node2$");
        await _cluster.RunAsync("kubectl uncordon node3");
        await _cluster.PrintsAsync(AgentsInService, "^node1 node2 node3$");
    }

    private async Task AssertAgentIsTakenBackAsync()
    {
        string[] before = (await _cluster.RunAsync(MemberUids)).Split(' ');
        await ChangeSpecAsync($"agents: {{{FailsLate}}}");
        await AssertDegradedAsync("RolloutStopped", "liveness probe.*Set the change back");
        await _cluster.LacksAsync(ChangedMembers);

        await ChangeSpecAsync("agents: {labels: null, podTemplate: null}");
        await _cluster.RunAsync(Ready);
        Assert.Single(before.Except((await _cluster.RunAsync(MemberUids)).Split(' ')));
    }

    private async Task AssertRefusalPausesAgentsAsync()
    {
        const string CreateClass = "kubectl create priorityclass agents --value=1";
        const string Strategy = "kubectl get daemonset consul-client -o jsonpath={.spec.updateStrategy.type}";
        const string Classes = "kubectl get pods -l hasDNS -o jsonpath={.items[*].spec.priorityClassName}";
        await _cluster.RunAsync(CreateClass);
        await ChangeSpecAsync("agents: {priorityClassName: agents}");
        await _cluster.PrintsAsync(Classes, "^agents$");

        await _cluster.RunAsync("kubectl delete priorityclass agents");
        await AssertDegradedAsync("PodRefused", "no PriorityClass");
        await _cluster.PrintsAsync(Strategy, "^OnDelete$");

        await _cluster.RunAsync(CreateClass);
        await _cluster.PrintsAsync(Classes, "^agents agents agents$");
        Assert.Equal("RollingUpdate", await _cluster.RunAsync(Strategy));
        await ChangeSpecAsync("rollout: {canarySeconds: 0}, agents: {priorityClassName: null}");
        await _cluster.RunAsync(Ready);
        await _cluster.RunAsync("kubectl delete priorityclass agents");
        await ChangeSpecAsync("rollout: {canarySeconds: 40}");
    }

    private async Task AssertEvictedServerLacksChangeAsync()
    {
        await ChangeSpecAsync($"servers: {{{FailsLate}}}");
        await AssertDegradedAsync("RolloutStopped", "Set the change back.*liveness probe");
        string canary = await _cluster.RunAsync(ChangedMembers);

        await EvictAsync(canary == "consul-server-0" ? "consul-server-1" : "consul-server-0");
        Assert.Equal(canary, await _cluster.RunAsync(ChangedMembers));

        string[] before = (await _cluster.RunAsync(MemberUids)).Split(' ');
        await ChangeSpecAsync("servers: {labels: null, podTemplate: null}");
        await _cluster.RunAsync(Ready);
        Assert.Single(before.Except((await _cluster.RunAsync(MemberUids)).Split(' ')));
    }

    private async Task AssertPartitionOutlastsEvictionAsync()
    {
        await ChangeSpecAsync("servers: {updatePartition: 2, labels: {change: good}}");
        await _cluster.RunAsync(Ready);

        await EvictAsync("consul-server-0");
        await _cluster.RunAsync(Ready);
        Assert.Equal("consul-server-2", await _cluster.RunAsync(ChangedMembers));
    }

    private async Task AssertEvictionAwaitsVoteAsync()
    {
        const string Claim = "kubectl get pvc data-consul-server-1 --ignore-not-found -o jsonpath={.metadata.uid}";
        const string Peers = "kubectl exec consul-server-2 -- consul operator raft list-peers -stale";
        string claim = await _cluster.RunAsync(Claim);
        await _cluster.RunAsync($"kubectl annotate consulcluster/consul k8sconsul.io/replace-server=consul-server-1:{claim}");
        await _cluster.LacksAsync(Claim, claim);

        await _cluster.PrintsAsync(Eviction("consul-server-0"), "Success");

        Assert.Matches(@"consul-server-1 .* true ", await _cluster.RunAsync(Peers));
        await _cluster.RunAsync(Ready);
    }

    /// <summary>Evicts a server as a drain does, and waits until its next pod is ready.</summary>
    private async Task EvictAsync(string server)
    {
        string uid = await _cluster.RunAsync($"kubectl get pod {server} -o jsonpath={{.metadata.uid}}");
        await _cluster.PrintsAsync(Eviction(server), "Success");
        await _cluster.PrintsAsync(
            $"kubectl get pod {server} -o jsonpath='{{.metadata.uid}} {{.status.containerStatuses[0].ready}}'", $"^(?!{uid}).* true$");
    }
}
