using System.Net;
using System.Net.Sockets;
using K8sConsul.Cli.Tests.Listings;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests.MeshCommands;

/// <summary>A sidecar's process and its agent's, with ACLs.</summary>
[CiTier]
public sealed class ProxyCheckTests(ProxyCheckTests.SecuredProcess agent) : IClassFixture<ProxyCheckTests.SecuredProcess>
{
    /// <summary>With an interval of a day, the check runs only because the proxy reports.</summary>
    [Fact]
    public async Task The_check_fails_while_another_program_has_the_proxy_s_port_and_passes_once_the_proxy_is_ready()
    {
        int port = await RegisterAsync("shop", status: "passing");
        using var occupant = new TcpListener(IPAddress.Loopback, port);
        occupant.Start();
        string command = $"connect proxy -http-addr={agent.Address} -token={SecuredAgent.Management} -sidecar-for=shop";
        await using var proxy = new BackgroundProcess(Runs.OurProgram, command.Split(' '));

        await UntilAsync("The proxy is not ready: listen");
        occupant.Stop();
        await UntilAsync("Healthy instances: 1 of 1");

        Task UntilAsync(string text) => proxy.WaitUntilAsync(
            text, async () => (await RunAsync("health shop-sidecar-proxy")).Output.Contains(text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_sidecar_that_ACLs_may_hide_is_not_said_to_be_absent()
    {
        await RegisterAsync("cart", status: "critical");

        Assert.Contains("or ACLs hide it", await ErrorAsync("-sidecar-for=cart"));
        Assert.Contains("or ACLs hide it", await ErrorAsync($"-token={SecuredAgent.Powerless} -gateway=mesh"));
        Assert.DoesNotContain("ACLs", await ErrorAsync($"-token={SecuredAgent.Management} -sidecar-for=none"));

        async Task<string> ErrorAsync(string flags)
        {
            await using var proxy = new BackgroundProcess(Runs.OurProgram, $"connect proxy -http-addr={agent.Address} {flags}".Split(' '));
            Assert.Equal(1, await proxy.WaitForExitAsync());
            return proxy.Log;
        }
    }

    private async Task<int> RegisterAsync(string name, string status)
    {
        int port = Ports.Take();
        string file = agent.PathOf(name + ".hcl");
        await File.WriteAllTextAsync(file, $$"""
            service {
              name = "{{name}}"
              port = 80
              connect {
                sidecar_service {
                  address = "127.0.0.1"
                  port = {{port}}
                  checks = [{ name = "listening", tcp = "127.0.0.1:{{port}}", interval = "24h", status = "{{status}}" }]
                }
              }
            }
            """);
        Assert.Equal(0, (await RunAsync("services register " + file)).ExitCode);
        return port;
    }

    private Task<RunResult> RunAsync(string line) => RawRun.OfAsync(agent.Address, line, ("CONSUL_HTTP_TOKEN", SecuredAgent.Management));

    public sealed class SecuredProcess : SecuredAgent
    {
        protected override IBackgroundProgram Launch(string[] flags) => new BackgroundProcess(Runs.OurProgram, ["agent", .. flags]);
    }
}
