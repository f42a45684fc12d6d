using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Proxies;

/// <summary>A server, which reads its own state, and a client agent, which reads views. ACLs deny by default.</summary>
public sealed class MeshAgents : IAsyncLifetime
{
    private const string Common = $$"""
        gossip_lan { probe_interval = "10s" }
        performance { rpc_hold_timeout = "100ms" }
        acl {
          enabled = true default_policy = "deny"
          tokens { initial_management = "{{AclHttp.Root}}" agent = "{{AclHttp.Root}}" dns = "{{AclHttp.Root}}" }
        }

        """;

    private readonly Dictionary<string, OurAgent> _running = [];

    internal string ServerSettings { get; init; } = string.Empty;

    internal OurAgent this[string role] => _running[role];

    public async ValueTask InitializeAsync()
    {
        int[] ports = Ports.Take(4);
        _running["server"] = await OurAgent.StartAsync(Common + ServerSettings, AclHttp.Root, ports);
        _running["client"] = await OurAgent.StartAsync(
            Common + $"""server = false node_name = "c1" retry_join = ["127.0.0.1:{ports[3]}"]""", AclHttp.Root);
        await this["client"].UntilAsync("the client has views", async () =>
        {
            using HttpResponseMessage response = await this["client"].Http.GetAsync("/v1/health/service/consul?cached");
            return response.IsSuccessStatusCode && response.Headers.GetValues("X-Consul-Query-Backend").Single() == "streaming";
        });
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_running.Keys.ToArray().Select(StopAsync));

    internal Task StopAsync(string role) => _running.Remove(role, out OurAgent? agent) ? agent.DisposeAsync().AsTask() : Task.CompletedTask;
}
