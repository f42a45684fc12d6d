namespace K8sConsul.EndToEnd.Tests.Integrations.Nomad;

/// <summary>The program under the names by which Nomad calls it, without Nomad.</summary>
public sealed class ProgramNameTests
{
    [Fact]
    public async Task As_envoy_it_runs_a_sidecar_through_the_gRPC_port_and_exits_with_0()
    {
        int[] ports = Ports.Take(3);
        string admin = $"127.0.0.1:{ports[1]}";
        using var shell = new Shell(AgentProcess.Program);
        await using var agent = new AgentProcess("n1", shell.Directory, "-dev", $"-grpc-port={ports[0]}");
        await agent.StartWithLeaderAsync();
        string envoy = File.CreateSymbolicLink(Path.Combine(shell.Directory, "envoy"), AgentProcess.Program).FullName;
        ShellResult bootstrap = await shell.RunAsync(
            $"consul connect envoy -grpc-addr 127.0.0.1:{ports[0]} -admin-bind {admin} -proxy-id web-sidecar-proxy -bootstrap");
        await File.WriteAllTextAsync(envoy + ".json", bootstrap.Output);

        await using var proxy = new BackgroundProcess(envoy, ["-c", envoy + ".json", "-l", "info", "--concurrency", "1", "--base-id", "1"]);
        await agent.PutAsync("agent/service/register", $$"""{"Name": "web", "Connect": {"SidecarService": {"Port": {{ports[2]}} } } }""");
        await proxy.WaitUntilAsync("it is ready", async () => await agent.Http.GetStringAsync($"http://{admin}/ready") == "ok\n");
        await proxy.SignalAsync("TERM");

        Assert.Equal(0, await proxy.WaitForExitAsync());
        Assert.Contains("--base-id has no effect", proxy.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task As_consul_cni_it_prints_a_version_that_Nomad_accepts()
    {
        using var shell = new Shell(AgentProcess.Program);
        shell.Provide("consul-cni", AgentProcess.Program);

        ShellResult result = await shell.RunAsync("consul-cni");

        Assert.Equal(0, result.ExitCode);
        Assert.True(Version.Parse(result.Output.Split(' ', '\n')[1]) >= new Version(1, 4, 2), result.Output);
    }
}
