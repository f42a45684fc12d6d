using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Migration;

/// <summary>Agents without <c>node_name</c>, on hosts whose names have a domain. Each agent has a UTS namespace of its own.</summary>
public sealed class NodeNameTests : IAsyncDisposable
{
    private const string Host = "web1.example.org";

    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-e2e-").FullName;
    private readonly List<AgentProcess> _agents = [];

    public async ValueTask DisposeAsync()
    {
        foreach (AgentProcess agent in _agents)
        {
            await agent.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_new_agent_has_the_whole_host_name_and_its_clone_has_another()
    {
        AgentProcess agent = Create();
        Assert.Equal(Host, await NameAsync(agent, AgentProcess.Program));
        Assert.Equal(Host, await NameAsync(agent, AgentProcess.Program));
        Assert.Equal("web2.example.org", await NameAsync(agent, AgentProcess.Program, "web2.example.org"));
    }

    [Theory]
    [InlineData]
    [InlineData("-server", "-bootstrap")]
    public async Task An_upgrade_from_the_previous_release_and_its_rollback_keep_the_whole_name(params string[] arguments)
    {
        AgentProcess agent = Create(arguments);
        Assert.Equal(Host, await NameAsync(agent, Release.Previous.Program));
        Assert.Equal(Host, await NameAsync(agent, AgentProcess.Program));
        Assert.Equal(Host, await NameAsync(agent, Release.Previous.Program));
    }

    [Theory]
    [FullTier(Part.Upgrades)]
    [InlineData]
    [InlineData("-server", "-bootstrap")]
    public async Task An_upgrade_and_its_rollback_rename_no_node(params string[] arguments)
    {
        AgentProcess agent = Create(arguments);
        Assert.Equal("web1", await NameAsync(agent, Release.BeforeKeyHistory.Program));
        Assert.Equal("web1", await NameAsync(agent, AgentProcess.Program));
        Assert.Equal("web1", await NameAsync(agent, Release.BeforeKeyHistory.Program));
        Assert.Equal("web1", await NameAsync(agent, AgentProcess.Program));
        Assert.Equal("web2", await NameAsync(agent, AgentProcess.Program, "web2.example.org"));
    }

    [Fact]
    [FullTier(Part.Upgrades)]
    public async Task An_upgrade_from_an_older_release_renames_no_node()
    {
        foreach (Release release in new[] { Release.BeforeClusterIds, Release.BeforeGateways, Release.BeforeMesh, Release.First })
        {
            AgentProcess agent = Create();
            Assert.Equal("web1", await NameAsync(agent, release.Program));
            Assert.Equal("web1", await NameAsync(agent, AgentProcess.Program));
        }
    }

    [Fact]
    [FullTier(Part.Integrations)]
    public async Task A_migration_from_Consul_renames_no_node()
    {
        AgentProcess agent = Create();
        Assert.Equal(Host, await NameAsync(agent, RealConsulProgram.Locate()));
        Assert.Equal(Host, await NameAsync(agent, AgentProcess.Program));
    }

    [Fact]
    [FullTier(Part.Integrations)]
    public async Task A_node_that_an_earlier_migration_has_renamed_is_not_renamed_again()
    {
        AgentProcess agent = Create();
        Assert.Equal(Host, await NameAsync(agent, RealConsulProgram.Locate()));
        Assert.Equal("web1", await NameAsync(agent, Release.BeforeKeyHistory.Program));
        Assert.Equal("web1", await NameAsync(agent, AgentProcess.Program));
    }

    /// <summary>Runs the agent until it responds, and stops it without a leave.</summary>
    private static async Task<string> NameAsync(AgentProcess agent, string program, string host = Host)
    {
        agent.Executable = program;
        agent.Launcher = ["unshare", "--map-root-user", "--uts", "sh", "-c", "hostname \"$0\" && exec \"$@\"", host];
        agent.Start();
        string self = await Eventually.GetAsync<string>(
            "the agent responds", async () => await agent.Http.GetStringAsync("/v1/agent/self"), () => agent.Log);
        await agent.SignalAsync("TERM");
        return (string)JsonNode.Parse(self)!["Config"]!["NodeName"]!;
    }

    /// <summary>The empty flag replaces the name that every <see cref="AgentProcess"/> has.</summary>
    private AgentProcess Create(params string[] arguments)
    {
        _agents.Add(new AgentProcess($"agent{_agents.Count}", _folder, ["-node=", "-hcl=leave_on_terminate = false", .. arguments]));
        return _agents[^1];
    }
}
