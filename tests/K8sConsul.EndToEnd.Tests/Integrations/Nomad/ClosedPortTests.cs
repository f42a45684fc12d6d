using System.Net;
using System.Net.Sockets;

namespace K8sConsul.EndToEnd.Tests.Integrations.Nomad;

public sealed class ClosedPortTests
{
    [Fact]
    public async Task A_gRPC_port_that_another_program_has_is_in_the_log_and_in_the_status()
    {
        int port = Ports.Take();
        using var other = new TcpListener(IPAddress.Loopback, port);
        other.Start();
        using var shell = new Shell(AgentProcess.Program);
        await using var agent = new AgentProcess("n1", shell.Directory, "-dev", $"-grpc-port={port}");
        await agent.StartWithLeaderAsync();

        ShellResult status = await shell.RunAsync($"consul status -http-addr {agent.Http.BaseAddress!.Authority}");

        Assert.Contains("A gRPC port is closed", status.Output, StringComparison.Ordinal);
        Assert.Contains($"127.0.0.1:{port}", status.Output, StringComparison.Ordinal);
        Assert.Matches(@"\[WARN\].*A gRPC port stays closed", agent.Log);
    }
}
