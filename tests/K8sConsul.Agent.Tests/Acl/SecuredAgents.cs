using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Acl;

/// <summary>Three datacenters that deny by default, shared by the tests of this collection.</summary>
[CollectionDefinition(nameof(SecuredAgents))]
public sealed class SecuredAgentsDefinition : ICollectionFixture<SecuredAgents>;

/// <inheritdoc cref="SecuredAgentsDefinition"/>
public sealed class SecuredAgents : IAsyncLifetime
{
    private readonly List<OurAgent> _started = [];

    internal OurAgent Primary => _started[0];

    /// <summary>The server of dc2, which replicates tokens.</summary>
    internal OurAgent Replicating => _started[1];

    /// <summary>The server of dc3, which has no replication token.</summary>
    internal OurAgent Secondary => _started[2];

    internal OurAgent SecondaryClient => _started[3];

    /// <summary>In the primary datacenter.</summary>
    internal OurAgent ClientWithoutAcls => _started[4];

    public async ValueTask InitializeAsync()
    {
        int[] wan = Ports.Take(3);
        string join = $"""retry_join_wan = ["127.0.0.1:{wan[0]}"]""";
        int primaryLan = await StartAsync(
            $$"""ports { serf_wan = {{wan[0]}} } {{Acls("dc1", $"initial_management = \"{AclHttp.Root}\"")}}""");
        await StartAsync($$"""ports { serf_wan = {{wan[1]}} } {{join}} {{Acls("dc2", $"replication = \"{AclHttp.Root}\"", true)}}""");
        int secondaryLan = await StartAsync($$"""ports { serf_wan = {{wan[2]}} } {{join}} {{Acls("dc3")}}""");
        await StartAsync(Client(secondaryLan) + Acls("dc3"));
        await StartAsync(Client(primaryLan));
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_started.Select(agent => agent.DisposeAsync().AsTask()));

    private static string Client(int lanPort) => $"""server = false node_name = "c1" retry_join = ["127.0.0.1:{lanPort}"] """;

    private static string Acls(string datacenter, string tokens = "", bool replicatesTokens = false) => $$"""
        datacenter = "{{datacenter}}" primary_datacenter = "dc1"
        acl {
          enabled = true default_policy = "deny" token_ttl = "100ms" enable_token_replication = {{(replicatesTokens ? "true" : "false")}}
          tokens { agent = "{{AclHttp.Root}}" {{tokens}} }
        }
        """;

    /// <returns>Its LAN gossip port.</returns>
    private async Task<int> StartAsync(string settings)
    {
        // Development mode suspects a member after 100 ms, which a loaded machine would trigger.
        const string Gossip = """gossip_lan { probe_interval = "10s" } gossip_wan { probe_interval = "10s" } """;
        int[] ports = Ports.Take(4);
        _started.Add(await OurAgent.StartAsync(Gossip + settings, AclHttp.Root, ports));
        return ports[3];
    }
}
