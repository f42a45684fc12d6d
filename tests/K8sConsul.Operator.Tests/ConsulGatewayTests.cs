using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Operator.Tests;

/// <summary>Real agents, each at a loopback address of its own, because the operator expects port 8500 at a pod's address.</summary>
[CiTier]
public sealed class ConsulGatewayTests : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-gateway-").FullName;
    private readonly ConsulGateway _gateway = new(NullLogger<ConsulGateway>.Instance, TimeProvider.System);
    private readonly List<AgentProcess> _agents = [];

    private AgentProcess Server => _agents[0];

    /// <summary>The gateway does not list live agents, so it asks for those whose check is critical: a few by name, many at once.</summary>
    [Fact]
    public async Task Failed_agents_are_found_among_the_members_and_in_the_catalog_and_a_live_one_never_is()
    {
        await StartAsync("server", "-server", "-bootstrap");
        await StartAsync("live", "-retry-join=" + Server.LanAddress);
        await StartAsync("failed", "-retry-join=" + Server.LanAddress);
        await _agents[^1].KillAsync();
        await Eventually.TrueAsync("the agent has failed", async () => (await ObserveAsync()).FailedAgents.Contains("failed"));

        foreach (int count in (int[])[2, 40])
        {
            string[] former = [.. Enumerable.Range(0, count).Select(static number => $"ip-{number}.internal")];
            await Task.WhenAll(former.Select(node => MarkCriticalAsync(node, "127.1.0.1")));
            await MarkCriticalAsync("live", _agents[1].Address);

            Consensus consensus = await ObserveAsync();

            Assert.Equal(former.Append("failed").Order(StringComparer.Ordinal), consensus.FailedAgents.Order(StringComparer.Ordinal));
            Assert.Equal(["server"], consensus.LiveServers);
        }
    }

    [Fact]
    public async Task A_policy_of_an_existing_datacenter_is_not_taken_over_by_its_name()
    {
        const string Acl = """-hcl=acl { enabled = true, tokens { initial_management = "root", default = "root" } }""";
        await StartAsync("server", "-server", "-bootstrap", Acl);
        await Server.PutAsync("acl/policy", """{"Name": "theirs"}""");

        await EnsureAsync("ours");
        await EnsureAsync("ours");

        Assert.Equal("NameConflict", (await Assert.ThrowsAsync<ReconcileException>(() => EnsureAsync("theirs"))).Reason);

        Task EnsureAsync(string name) => _gateway.EnsureTokenAsync(
            Server.Address, null, $"{Guid.NewGuid()}", new(name, "") { MustBeOwn = true }, TokenPolicy.DescriptionSuffix, default);
    }

    public async ValueTask DisposeAsync()
    {
        _gateway.Dispose();
        foreach (AgentProcess agent in _agents)
        {
            await agent.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private Task StartAsync(string name, params string[] arguments)
    {
        _agents.Add(AgentProcess.At(Loopback.TakeAddress(), AgentProcess.Program, name, _folder, arguments));
        _agents[^1].Start();
        return _agents[^1].WaitUntilRegisteredAsync();
    }

    private Task MarkCriticalAsync(string node, string address) => Server.PutAsync("catalog/register", $$"""
        {"Node": "{{node}}", "Address": "{{address}}", "SkipNodeUpdate": true,
         "Check": {"CheckID": "serfHealth", "Name": "Serf Health Status", "Status": "critical"} }
        """);

    private async Task<Consensus> ObserveAsync()
    {
        _gateway.Use(Server.Address, AgentAccess.Plain);
        ConsensusView view = await Eventually.GetAsync(
            "the server reports its consensus",
            async () => (await _gateway.ConsensusAsync([(Server.Name, Server.Address)], TestContext.Current.CancellationToken)).View,
            () => Server.Log);
        return view.Consensus;
    }
}
