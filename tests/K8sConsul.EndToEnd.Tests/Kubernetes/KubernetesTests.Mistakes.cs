namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>The mistakes of a platform team, under a writer. Each is undone by what the status or the manual advises.</summary>
public sealed partial class KubernetesTests
{
    private const string RaftPeerIds = "kubectl get consulcluster/consul -o jsonpath={.status.members[*].id}";

    [Fact]
    [FullTier(Part.Platform)]
    [SharesInstallation]
    public async Task A_mistake_in_a_template_or_with_the_claims_fails_no_request_and_loses_no_write()
    {
        await StartAsync(servers: 3, Managed);
        await DeployWebAsync();
        var requests = new RequestsByName(_cluster);
        await requests.StartAsync();
        await using var writes = new PausedWrites(_consul);

        await AssertRefusedAsync("agents: {config: {dns_config: {only_pasing: true}}}", "only_pasing", "agents: {config: null}");
        await AssertRefusedAsync("servers: {extraArgs: [-log-levl=debug]}", "log-levl", "servers: {extraArgs: null}");
        await AssertRefusedAsync("image: absent, imagePullPolicy: Never", "cannot be pulled", "image: null, imagePullPolicy: null");
        await TimeAsync("a crash stops a rollout, which is set back", AssertCrashStopsRolloutAsync);
        await TimeAsync("all claims are deleted and replaced", async () =>
        {
            await ReplaceServersAsync("kubectl delete pvc -l app.kubernetes.io/component=server --wait=false");
            await _cluster.PrintsAsync("kubectl get events --field-selector reason=ClaimDeleted", "data-consul-server-0");
        });

        Tell($"{await requests.AssertNoneFailedAsync()} requests by name, none failed");
        Tell($"{(await writes.EndAsync()).Count} writes, none lost");
    }

    [Fact]
    [FullTier(Part.Platform)]
    [SharesInstallation]
    public async Task A_mistake_with_Secrets_the_only_claim_or_the_scale_is_undone_and_loses_no_write()
    {
        await StartAsync(servers: 1, "acl: {enabled: true}\n  tls: {mode: auto}");
        await DeployWebAsync();
        await using var writes = new PausedWrites(_consul, await SecretEntryAsync("consul-acl", "bootstrap"));

        await TimeAsync("the only claim is deleted", () => ReplaceServersAsync(async () =>
        {
            await _cluster.RunAsync("kubectl delete pvc data-consul-server-0 --wait=false");
            await ChangeSpecAsync("servers: {annotations: {changed: once}}");
            await AssertDegradedAsync("ClaimDeleted", "set servers.replicas to 3.*no quorum");
            await ChangeSpecAsync("servers: {replicas: 3, storage: {retention: Delete}}");
        }));

        string peers = await _cluster.RunAsync(RaftPeerIds);
        await TimeAsync("scaled to zero", () => ReplaceServersAsync("kubectl scale statefulset consul-server --replicas=0"));
        await TimeAsync("the tokens are restored from a pod", RestoreTokensAsync);
        await TimeAsync("all Secrets are deleted, and hibernation renews them", async () =>
        {
            await _cluster.RunAsync("kubectl delete secret -l k8sconsul.io/cluster=consul");
            await AssertDegradedAsync("SecretLost", "spec.hibernated");
            await ChangeSpecAsync("hibernated: true");
            await _cluster.PrintsAsync("kubectl get consulcluster/consul -o jsonpath={.status.phase}", "^Hibernated$");
            await _cluster.LacksAsync("kubectl get pods -l k8sconsul.io/cluster=consul -o name");
            await ChangeSpecAsync("hibernated: null");
            await _cluster.RunAsync(Ready);
        });

        await AssertEveryMemberResolvesAsync(instances: 2);
        Assert.Equal(peers, await _cluster.RunAsync(RaftPeerIds));
        Tell($"{(await writes.EndAsync()).Count} writes, none lost");
    }

    private async Task AssertRefusedAsync(string mistake, string cause, string correction)
    {
        string before = await _cluster.RunAsync(MemberUids);
        await ChangeSpecAsync(mistake);
        await TimeAsync("refused: " + cause, () => AssertDegradedAsync("TrialFailed", cause));

        await ChangeSpecAsync(correction);
        await _cluster.RunAsync(Ready);
        Assert.Equal(before, await _cluster.RunAsync(MemberUids));
    }

    private async Task AssertCrashStopsRolloutAsync()
    {
        await ChangeSpecAsync("rollout: {canarySeconds: 600}, servers: {labels: {change: bad}}");
        await _cluster.PrintsAsync("kubectl get consulcluster/consul -o jsonpath={.status.message}", "must work with the change");
        await KillContainersAsync("-l change=bad,hasDNS", "consul");
        await AssertDegradedAsync("RolloutStopped", "Set the change back");

        await ChangeSpecAsync("rollout: {canarySeconds: 5}");
        await _cluster.PrintsAsync("kubectl get consulcluster/consul --no-headers", " 3/3 .* Degraded ");
        const string Others = "kubectl get pods -l 'app.kubernetes.io/component=server,!change' -o jsonpath={.items[*].metadata.uid}";
        string[] before = (await _cluster.RunAsync(Others)).Split(' ');
        await ChangeSpecAsync("servers: {labels: null}");
        await _cluster.RunAsync(Ready);
        Assert.Equal(2, (await _cluster.RunAsync(Others)).Split(' ').Intersect(before).Count());
    }

    /// <summary>Runs the commands of the manual.</summary>
    private async Task RestoreTokensAsync()
    {
        await _cluster.RunAsync("kubectl delete secret consul-acl");
        await AssertDegradedAsync("SecretLost", "consul-acl");

        string page = await File.ReadAllTextAsync(Checkout.File("docs/operate/kubernetes-mistakes.md"));
        await _cluster.RunAsync(page.Split("```").Single(block => block.Contains("CONSUL_HTTP_TOKEN"))["sh".Length..]);
        await _cluster.RunAsync(Ready);
    }

    /// <param name="spec">The members of a YAML flow mapping, as a merge patch.</param>
    private Task<string> ChangeSpecAsync(string spec) =>
        _cluster.RunAsync($"kubectl patch consulcluster/consul --type=merge -p 'spec: {{{spec}}}'");

    private Task AssertDegradedAsync(string reason, string pattern) => _cluster.PrintsAsync(
        """kubectl get consulcluster/consul -o json | jq -r '.status.conditions[] | select(.type == "Degraded") | .reason, .message'""",
        $"^{reason}\n.*{pattern}");
}
