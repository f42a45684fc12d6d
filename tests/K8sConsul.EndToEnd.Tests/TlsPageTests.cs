using System.Diagnostics;
using System.Globalization;
using System.Text;
using K8sConsul.EndToEnd.Tests.WalkThrough;

namespace K8sConsul.EndToEnd.Tests;

/// <summary>
/// The cluster of docs/operate/tls.md, made by its commands and its file. Replaced is only what belongs to a machine: addresses and the folder of data.
/// </summary>
public sealed class TlsPageTests
{
    private const string ServerCertificate = "dc1-server-consul-0";

    /// <param name="isSigned">The client has no certificate of its own, and gets one from the servers.</param>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cluster_with_TLS_comes_up_as_described(bool isSigned)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "needs a POSIX shell");
        string[] blocks = [.. Readme.BlocksOf(Readme.Tls, "sh")];
        Assert.Equal(3, blocks.Length);
        string[] settings = [.. Readme.BlocksOf(Readme.Tls, "hcl")];
        Assert.Equal(3, settings.Length);
        var network = LoopbackNetwork.Take();
        using var shell = new Shell(AgentProcess.Program);
        ShellResult created = await shell.RunAsync("set -e\n" + blocks[0]);
        Assert.True(created.ExitCode == 0, created.ToString());
        await File.WriteAllTextAsync(Path.Combine(shell.Directory, "tls.hcl"), isSigned ? settings[0] + settings[1] : settings[0]);
        await File.WriteAllTextAsync(
            Path.Combine(shell.Directory, "client.hcl"),
            isSigned ? settings[2] : settings[0].Replace(ServerCertificate, "dc1-client-consul-0", StringComparison.Ordinal));
        string client = blocks[1].Replace("-server -bootstrap-expect=3 ", string.Empty, StringComparison.Ordinal).Replace("tls.hcl", "client.hcl", StringComparison.Ordinal);
        var log = new StringBuilder();
        List<Process> agents = [];
        try
        {
            for (int i = 0; i < 4; i++)
            {
                agents.Add(Start(shell, i < 3 ? blocks[1] : client, network, i, log));

                // Whoever cannot join tries again after half a minute: the others begin when the first listens.
                await Eventually.TrueAsync("the first agent runs", () => Task.FromResult(Text(log).Contains("Consul agent running!", StringComparison.Ordinal)), () => Text(log));
            }

            for (int i = 0; i < 4; i += 3)
            {
                string ask = blocks[2].Replace("127.0.0.1", AddressOf(network, i), StringComparison.Ordinal);
                ask = isSigned && i == 3 ? ask.Replace("https", "http", StringComparison.Ordinal).Replace("8501", "8500", StringComparison.Ordinal) : ask;
                await Eventually.TrueAsync(
                    "every agent is a member",
                    async () => (await shell.RunAsync(ask, ("CONSUL_TLS_SERVER_NAME", "localhost"))).Output.Split(" alive ").Length == 5,
                    () => Text(log));
                await Eventually.TrueAsync(
                    "a key is written",
                    async () => (await shell.RunAsync(ask.Replace("consul members", "consul kv put k v", StringComparison.Ordinal), ("CONSUL_TLS_SERVER_NAME", "localhost"))).ExitCode == 0,
                    () => Text(log));
            }
        }
        finally
        {
            foreach (Process agent in agents)
            {
                agent.Kill(entireProcessTree: true);
                await agent.WaitForExitAsync();
                agent.Dispose();
            }
        }
    }

    private static Process Start(Shell shell, string command, LoopbackNetwork network, int number, StringBuilder log)
    {
        string address = AddressOf(network, number);
        string here = command.Trim()
            .Replace("10.0.0.1", AddressOf(network, 0), StringComparison.Ordinal)
            .Replace("/var/lib/consul", string.Create(CultureInfo.InvariantCulture, $"data{number}"), StringComparison.Ordinal);
        Process process = shell.Start(string.Create(
            CultureInfo.InvariantCulture, $"exec {here} -node=machine{number} -bind={address} -client={address}"));
        process.OutputDataReceived += Keep;
        process.ErrorDataReceived += Keep;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;

        void Keep(object sender, DataReceivedEventArgs line)
        {
            lock (log)
            {
                log.AppendLine(line.Data);
            }
        }
    }

    private static string AddressOf(LoopbackNetwork network, int number) => string.Create(CultureInfo.InvariantCulture, $"{network.Prefix}{10 + number}");

    private static string Text(StringBuilder log)
    {
        lock (log)
        {
            return log.ToString();
        }
    }
}
