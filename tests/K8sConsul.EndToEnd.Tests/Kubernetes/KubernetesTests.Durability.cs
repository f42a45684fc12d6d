namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>What becomes of writes when servers crash or freeze. The steps need three servers without ACLs, and <c>web</c>.</summary>
public sealed partial class KubernetesTests
{
    /// <param name="crash">Ends when the cluster is healthy again.</param>
    private async Task AssertNoWriteIsLostAsync(Func<Task> crash)
    {
        // The keys of an earlier load would hide the loss of keys with the same names.
        await _cluster.RunAsync($"curl -sf -m 30 -X DELETE '{_consul}/v1/kv/load/?recurse'");
        await using var writes = new PausedWrites(_consul);
        await _cluster.PrintsAsync($"curl -sf -m 30 '{_consul}/v1/kv/load/?keys' | jq 'length >= 10'", "^true\n$");
        await crash();
        (int count, TimeSpan pause) = await writes.EndAsync();
        Tell($"{count} writes meanwhile, none lost, longest pause {pause.TotalSeconds:0.0} s");
    }

    /// <summary>Afterwards the data can come only from the volumes.</summary>
    private async Task CrashAllServersAsync()
    {
        const string Servers = "-l app.kubernetes.io/component=server";
        string[] killed = await KillContainersAsync(Servers, "consul");
        Assert.Equal(3, killed.Length);
        await _cluster.LacksAsync(
            $"kubectl get pods {Servers} -o jsonpath={{.items[*].status.containerStatuses[*].containerID}}", string.Join('|', killed));
        await HealthyAsync();
    }

    /// <summary>
    /// One shell in the leader's pod freezes the leader and writes, so the follower still forwards the write to it. The write before opens
    /// the follower's connection, because a request that was never sent would be repeated at the next leader.
    /// </summary>
    private async Task AssertWriteToFrozenLeaderFailsAsync()
    {
        string[] servers = await ServersFromLeaderAsync();
        string write = $"curl -s -m 40 -w \" %{{http_code}}\\n\" -X PUT -d x {await PodIpAsync(servers[1])}:8500/v1/kv/frozen";
        string responses = await _cluster.RunAsync(
            $"kubectl exec {servers[0]} -- sh -c '{write}; kill -STOP $(pidof consul); {write}; kill -CONT $(pidof consul)'");
        Assert.Matches(@"^true\s+200\nrpc error making call: .* 500\n$", responses);
        await HealthyAsync();
    }

    /// <summary>The names of the servers' pods, the leader's first. The status of the ConsulCluster would lag by some seconds.</summary>
    private async Task<string[]> ServersFromLeaderAsync()
    {
        string names = await _cluster.RunAsync(
            $"curl -sf -m 30 {_consul}/v1/operator/raft/configuration | jq -r '.Servers | sort_by(.Leader | not) | .[].Node'");
        return names.TrimEnd().Split('\n');
    }
}
