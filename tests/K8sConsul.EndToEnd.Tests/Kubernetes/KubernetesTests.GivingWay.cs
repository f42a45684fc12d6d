namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>A leader whose heartbeats arrive, but that cannot serve writes. The steps need three servers, and <c>web</c>.</summary>
public sealed partial class KubernetesTests
{
    private async Task AssertLeaderWithSlowDiskGivesWayAsync()
    {
        string[] servers = await ServersFromLeaderAsync();
        string leader = await PodIpAsync(servers[0]);

        // This machine sees the processes of all pods, and the operator passes each server its pod's address.
        int processId = int.Parse(await _cluster.RunAsync($"pgrep -f '^consul agent .* -advertise={leader}( |$)'"));
        await using (await FlushFault.DelayAsync(processId, TimeSpan.FromSeconds(3)))
        {
            await WriteUntilAnotherLeadsAsync(leader, follower: await PodIpAsync(servers[1]));
        }

        await HealthyAsync();
    }

    /// <summary>The leader's node drops its packets above 1,400 bytes, as a tunnel with a wrong MTU does.</summary>
    private async Task AssertLeaderWithBrokenLinkGivesWayAsync()
    {
        string[] servers = await ServersFromLeaderAsync();
        string leader = await PodIpAsync(servers[0]);
        string node = await _cluster.RunAsync($"kubectl get pod {servers[0]} -o jsonpath={{.spec.nodeName}}");
        string iptables = RawTableOf(node);
        string rule = $"PREROUTING -s {leader} -p tcp -m length --length 1401: -j DROP";
        await _cluster.RunAsync($"{iptables} -I {rule}");
        try
        {
            await WriteUntilAnotherLeadsAsync(leader, follower: await PodIpAsync(servers[1]));
        }
        finally
        {
            await _cluster.RunAsync($"{iptables} -D {rule}");
        }

        await HealthyAsync();
    }

    /// <summary>An idle leader stays, so each poll is a write. Its value needs more than one packet. The arguments are addresses.</summary>
    private Task WriteUntilAnotherLeadsAsync(string leader, string follower) => _cluster.PrintsAsync(
        $"""
        curl -sf -m 10 -X PUT -d "$(printf %04096d 0)" {follower}:8500/v1/kv/large
        curl -sf -m 10 {follower}:8500/v1/status/leader
        """,
        $@"^true\s*""(?!{leader}:)[\d.]+:8300""");
}
