using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Tests;

public sealed class ProbeTests
{
    private static readonly ClusterLayout Layout = new(
        new ConsulCluster { Metadata = new V1ObjectMeta { Name = "consul", NamespaceProperty = "default", Uid = "uid" } }, "consul");

    [Theory]
    [InlineData("""{"tcpSocket": {"port": 1}}""", "tcpSocket")]
    [InlineData("""{"tcpSocket": null, "httpGet": {"port": 1}}""", "httpGet")]
    [InlineData("""{"failureThreshold": 9}""", "exec")]
    public void An_overridden_probe_has_one_handler(string probe, string expected)
    {
        JsonNode patch = JsonNode.Parse($$"""{"spec": {"containers": [{"name": "consul", "startupProbe": {{probe}} }] } }""")!;
        V1Probe merged = PodTemplateOverride.Apply(ServerObjects.Template(Layout, "image"), patch.AsObject(), "podTemplate")
            .Spec.Containers[0].StartupProbe;
        (string Name, object? Value)[] handlers = [("exec", merged.Exec), ("httpGet", merged.HttpGet), ("tcpSocket", merged.TcpSocket)];
        Assert.Equal(expected, Assert.Single(handlers, handler => handler.Value is not null).Name);
    }

    /// <summary>The previous release counts because <c>spec.image</c> may stay there while the operator is upgraded.</summary>
    [Theory]
    [CiTier]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public Task Liveness_needs_no_leader_and_no_token(bool isServer, bool isPreviousRelease) =>
        AssertLiveWithoutLeaderAsync(isServer, isPreviousRelease ? Release.Previous.Program : AgentProcess.Program);

    [Theory]
    [FullTier(Part.Controllers)]
    [InlineData(true)]
    [InlineData(false)]
    public Task Liveness_of_the_release_before_gateways_needs_no_leader_and_no_token(bool isServer) =>
        AssertLiveWithoutLeaderAsync(isServer, Release.BeforeGateways.Program);

    [Theory]
    [FullTier(Part.Controllers)]
    [InlineData(true)]
    [InlineData(false)]
    public Task Liveness_of_the_release_before_rehearsals_needs_no_leader_and_no_token(bool isServer) =>
        AssertLiveWithoutLeaderAsync(isServer, Release.BeforeRehearsals.Program);

    [Theory]
    [FullTier(Part.Controllers)]
    [InlineData(true)]
    [InlineData(false)]
    public Task Liveness_of_the_release_before_key_history_needs_no_leader_and_no_token(bool isServer) =>
        AssertLiveWithoutLeaderAsync(isServer, Release.BeforeKeyHistory.Program);

    [Theory]
    [FullTier(Part.Controllers)]
    [InlineData(true)]
    [InlineData(false)]
    public Task Liveness_of_the_release_before_cluster_IDs_needs_no_leader_and_no_token(bool isServer) =>
        AssertLiveWithoutLeaderAsync(isServer, Release.BeforeClusterIds.Program);

    private static async Task AssertLiveWithoutLeaderAsync(bool isServer, string program)
    {
        using var shell = new Shell(AgentProcess.Program);
        const string Acls = """-hcl=acl { enabled = true, default_policy = "deny", tokens { default = "unknown" } }""";
        string[] role = isServer ? ["-server", "-bootstrap-expect=3"] : [];
        await using var agent = new AgentProcess("agent", shell.Directory, [Acls, .. role])
        {
            Executable = program,
        };
        agent.Start();
        await Eventually.TrueAsync("the API responds", async () => (await agent.Http.GetAsync("/")).IsSuccessStatusCode, () => agent.Log);

        PodProbes probes = isServer ? PodProbes.OfServers(Layout) : PodProbes.OfAgents(Layout);
        await using BackgroundProcess probe = Run(probes.Liveness, agent.HttpPort);
        Assert.Equal(0, await probe.WaitForExitAsync());
    }

    [Fact]
    [CiTier]
    public async Task Liveness_fails_without_a_response_but_not_for_a_blocked_endpoint()
    {
        using var shell = new Shell(AgentProcess.Program);
        const string Blocked = """-hcl=http_config { block_endpoints = ["/v1/status"] }""";
        await using var server = new AgentProcess("server", shell.Directory, "-server", "-bootstrap", Blocked);
        await using BackgroundProcess early = Run(PodProbes.OfServers(Layout).Liveness, server.HttpPort);
        Assert.NotEqual(0, await early.WaitForExitAsync());

        server.Start();
        await Eventually.TrueAsync("the API responds", async () => (await server.Http.GetAsync("/")).IsSuccessStatusCode, () => server.Log);
        await using BackgroundProcess probe = Run(PodProbes.OfServers(Layout).Liveness, server.HttpPort);
        Assert.Equal(0, await probe.WaitForExitAsync());
    }

    [Fact]
    [CiTier]
    public async Task The_startup_probe_waits_for_a_server_that_does_not_listen_yet()
    {
        using var shell = new Shell(AgentProcess.Program);
        await using var server = new AgentProcess("server", shell.Directory, "-server", "-bootstrap");
        await using BackgroundProcess probe = Run(PodProbes.OfServers(Layout).Startup, server.HttpPort);
        server.Start();

        Assert.Equal(0, await probe.WaitForExitAsync());
        using HttpResponseMessage ready = await server.Http.GetAsync(PodProbes.OfServers(Layout).Readiness.HttpGet.Path);
        Assert.Equal(HttpStatusCode.OK, ready.StatusCode);
    }

    private static BackgroundProcess Run(V1Probe probe, int port)
    {
        IList<string> command = probe.Exec.Command;
        var start = new ProcessStartInfo(command[0], command.Skip(1).Select(word => word.Replace(":8500", $":{port}")));
        start.Environment["POD_IP"] = "127.0.0.1";
        return new BackgroundProcess(start);
    }
}
