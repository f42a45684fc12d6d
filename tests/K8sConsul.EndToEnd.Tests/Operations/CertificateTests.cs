using System.Globalization;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>Certificates of either program serve the agent and the command line of the other.</summary>
public sealed class CertificateTests
{
    [Theory]
    [FullTier(Part.Faults)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Agent_and_command_line_take_the_certificates_of_the_other_program(bool isRealAgent)
    {
        string real = RealConsulProgram.Locate();
        using var shell = new Shell(isRealAgent ? AgentProcess.Program : real);
        shell.Provide("other", isRealAgent ? real : AgentProcess.Program);
        await PrintsAsync(shell, "consul tls ca create && consul tls cert create -server && consul tls cert create -cli", "==> Saved dc1-cli-consul-0-key.pem\n");
        int port = Ports.Take();
        string settings = string.Create(CultureInfo.InvariantCulture, $$"""
            ports { https = {{port}} } verify_incoming_https = true ca_file = "{{shell.Directory}}/consul-agent-ca.pem"
            cert_file = "{{shell.Directory}}/dc1-server-consul-0.pem" key_file = "{{shell.Directory}}/dc1-server-consul-0-key.pem"
            """);
        await using var agent = new AgentProcess("node1", shell.Directory, "-server", "-bootstrap", "-hcl=" + settings)
        {
            Executable = isRealAgent ? real : AgentProcess.Program,
        };
        await agent.StartWithLeaderAsync();
        await agent.PutKeyAsync("k", "v");
        (string, string)[] variables =
        [
            ("CONSUL_HTTP_ADDR", string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}")), ("CONSUL_HTTP_SSL", "true"), ("CONSUL_CACERT", "consul-agent-ca.pem"),
            ("CONSUL_CLIENT_CERT", "dc1-cli-consul-0.pem"), ("CONSUL_CLIENT_KEY", "dc1-cli-consul-0-key.pem"),
        ];
        string flags = string.Create(
            CultureInfo.InvariantCulture,
            $"-http-addr=https://localhost:{port} -ca-file=consul-agent-ca.pem -client-cert=dc1-cli-consul-0.pem -client-key=dc1-cli-consul-0-key.pem -tls-server-name=server.dc1.consul");
        foreach (string program in new[] { "consul", "other" })
        {
            await PrintsAsync(shell, $"{program} kv get k", "v\n", variables);
            await PrintsAsync(shell, $"{program} kv get {flags} k", "v\n");
            ShellResult refused = await shell.RunAsync($"{program} kv get k", variables[..3]);
            Assert.Equal((1, string.Empty), (refused.ExitCode, refused.Output));
        }
    }

    /// <param name="end">Of the output.</param>
    private static async Task PrintsAsync(Shell shell, string command, string end, params (string, string)[] variables)
    {
        ShellResult result = await shell.RunAsync(command, variables);
        Assert.True(result.ExitCode == 0 && result.Output.EndsWith(end, StringComparison.Ordinal), $"{command}\n{result}");
    }
}
