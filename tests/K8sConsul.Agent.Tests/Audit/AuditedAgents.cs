using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Agent.Tests.Audit;

/// <summary>A server and a client agent with audit logs, and a client agent without one.</summary>
public sealed class AuditedAgents : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private readonly List<OurAgent> _started = [];

    internal OurAgent Server => _started[0];

    internal OurAgent Client => _started[1];

    internal OurAgent UnauditedClient => _started[2];

    internal AuditTrail OfServer => new(_directory.Path, "server");

    internal AuditTrail OfClient => new(_directory.Path, "client");

    public async ValueTask InitializeAsync()
    {
        int[] ports = Ports.Take(4);
        await StartAsync(OfServer.Settings, ports);
        string client = $"""server = false retry_join = ["127.0.0.1:{ports[3]}"]""";
        await StartAsync($"""{client} node_name = "c1" {OfClient.Settings}""");
        await StartAsync($"""{client} node_name = "c2" """);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_started.Select(static agent => agent.DisposeAsync().AsTask()));
        _directory.Dispose();
    }

    private async Task StartAsync(string settings, int[]? ports = null)
    {
        // Development mode suspects a member after 100 ms, which a loaded machine would trigger.
        const string Gossip = """gossip_lan { probe_interval = "10s" }""";
        _started.Add(await OurAgent.StartAsync([Gossip, AuditTrail.Acls, settings], AclHttp.Root, ports));
    }
}
