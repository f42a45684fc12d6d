namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>Which requests need a majority of the servers.</summary>
public sealed partial class KubernetesTests
{
    /// <summary>The quorum has been lost for a minute, and only <c>consul-server-0</c> still has the key <c>kept</c>.</summary>
    private async Task AssertOnlyStaleReadsWorkAsync()
    {
        // The age is in milliseconds. A server that does not know it reports years.
        const string Stale = @"(?is)^(?=.*X-Consul-KnownLeader: false\r)(?=.*X-Consul-LastContact: \d{5,7}\r).*\r\nbefore$";
        string server = $"{await PodIpAsync("consul-server-0")}:8500/v1/kv";
        string agent = $"{await PodFieldAsync("node1", "client", "status.podIP")}:8500/v1/kv";

        // The requests run side by side, because a server holds each for some seconds before it refuses it.
        await Task.WhenAll(
            _cluster.PrintsAsync($"curl -sfi -m 30 '{server}/kept?raw&stale'", Stale),
            _cluster.PrintsAsync($"curl -sfi -m 30 '{agent}/kept?raw&stale'", Stale),
            AssertRefusedAsync($"'{server}/kept?raw'"),
            AssertRefusedAsync($"'{server}/kept?raw&consistent'"),
            AssertRefusedAsync($"-X PUT -d x {server}/refused"));

        async Task AssertRefusedAsync(string request) =>
            Assert.Equal("No cluster leader 500", await _cluster.RunAsync($"curl -s -m 60 -w ' %{{http_code}}' {request}"));
    }

    /// <summary>The servers are frozen, because the kubelet would start killed ones again before the write.</summary>
    private async Task AssertFiveServersTolerateTwoFailuresAsync()
    {
        await _cluster.PrintsAsync(
            $"curl -sf -m 30 {_consul}/v1/operator/raft/configuration | jq '.Servers | map(select(.Voter)) | length'", "^5\n$");
        string[] servers = await ServersFromLeaderAsync();
        string key = $"{await PodIpAsync(servers[0])}:8500/v1/kv/majority";
        try
        {
            await SignalTwoFollowersAsync("STOP");
            Assert.Equal("true", (await _cluster.RunAsync($"curl -s -m 30 -X PUT -d three {key}")).Trim());
            Assert.Equal("three", await _cluster.RunAsync($"curl -s -m 30 '{key}?raw&consistent'"));
        }
        finally
        {
            await SignalTwoFollowersAsync("CONT");
        }

        Task SignalTwoFollowersAsync(string signal) => Task.WhenAll(
            servers.TakeLast(2).Select(server => _cluster.RunAsync($"kubectl exec {server} -- sh -c 'kill -{signal} $(pidof consul)'")));
    }
}
