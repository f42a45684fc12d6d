using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using K8sConsul.Cli.Commands.Development;
using K8sConsul.Cli.Tests.Transcripts;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Tests.Development;

/// <summary><c>consul dev</c> as a process, with the agents that it starts.</summary>
[CiTier]
public sealed partial class DevCommandTests
{
    private const int Interrupt = 2;
    private const int TriesMax = 20;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(120);

    [Fact]
    public async Task A_datacenter_starts_answers_and_leaves_nothing_behind()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "signals are POSIX's");
        (Process process, string guide, int port) = await StartAsync("-servers=3", "-clients=1", "-datacenter=here");
        using (process)
        {
            var words = new Normaliser();
            string address = $"127.0.0.1:{port}";
            string[] logs = [.. LogPath().Matches(guide).Select(match => match.Value)];
            Assert.Equal(4, logs.Length);
            Assert.All(logs, log => Assert.True(File.Exists(log)));
            Assert.Equal("here\n", (await Runs.OursAsync(new ProgramRun(["catalog", "datacenters"]), words, address)).Output);
            Assert.Equal(4, (await Runs.OursAsync(new ProgramRun(["members"]), words, address)).Output.Split("alive").Length - 1);

            RunResult second = await Runs.OursAsync(new ProgramRun(["dev", $"-port-base={port}"]), words, address);
            Assert.Equal(new RunResult(string.Empty, $"Port {port} is in use. Stop the agent that has it, or give another -port-base.\n", 1), second);

            Assert.True(Programs.Signal(process.Id, Interrupt, toGroup: false));
            await process.WaitForExitAsync().WaitAsync(_timeout);
            Assert.Equal((0, string.Empty), (process.ExitCode, await process.StandardError.ReadToEndAsync()));
            Assert.False(Directory.Exists(Path.GetDirectoryName(logs[0])));
            Assert.All(ProcessId().Matches(guide).Select(match => match.Value), id => Assert.False(Directory.Exists($"/proc/{id}")));
        }
    }

    [Fact]
    [FullTier(Part.Integrations)]
    public async Task A_datacenter_whose_ACLs_deny_by_default_is_reported_as_up()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "signals are POSIX's");
        (Process process, string guide, _) = await StartAsync("-servers=1", "-hcl=acl { enabled = true default_policy = \"deny\" }");
        using (process)
        {
            Assert.True(Programs.Signal(process.Id, Interrupt, toGroup: false));
            await process.WaitForExitAsync().WaitAsync(_timeout);
            Assert.StartsWith("Starting server-1, ", guide, StringComparison.Ordinal);
            Assert.Contains("consul acl bootstrap", guide, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Agents_that_cannot_start_tell_why()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "signals are POSIX's");
        using Process process = Start(TakePorts(agents: 1), "-servers=1", "-hcl=nonsense = 1");
        string error = await process.StandardError.ReadToEndAsync().WaitAsync(_timeout);
        await process.WaitForExitAsync().WaitAsync(_timeout);
        Assert.Equal(1, process.ExitCode);
        Assert.Contains("nonsense", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-servers=0", "-servers must be 1 to 9")]
    [InlineData("-clients=51", "-clients must be 0 to 50")]
    [InlineData("-port-base=65500", "-port-base leaves no room for 4 agents with 10 ports each")]
    public async Task Numbers_have_bounds(string flag, string error)
    {
        RunResult result = await Runs.OursAsync(new ProgramRun(["dev", "-clients=1", flag]), new Normaliser(), string.Empty);
        Assert.Equal(new RunResult(string.Empty, error + "\n", 1), result);
    }

    /// <summary>Agents take neighbouring ports. All are taken here, so that no other test gets one of them.</summary>
    private static int TakePorts(int agents)
    {
        int[] ports;
        do
        {
            ports = Ports.Take(agents * DevAgentPlan.PortsEach);
        }
        while (ports[^1] - ports[0] != ports.Length - 1);
        return ports[0];
    }

    /// <summary>Another program may be faster.</summary>
    private static async Task<(Process Process, string Guide, int Port)> StartAsync(params string[] arguments)
    {
        string error = string.Empty;
        for (int tries = 0; tries < TriesMax; tries++)
        {
            int port = TakePorts(agents: 4);
            Process process = Start(port, arguments);
            var guide = new StringBuilder();
            while (await process.StandardOutput.ReadLineAsync().WaitAsync(_timeout) is { } line)
            {
                guide.Append(line).Append('\n');
                if (line.StartsWith("Ctrl-C ", StringComparison.Ordinal))
                {
                    return (process, guide.ToString(), port);
                }
            }

            error = await process.StandardError.ReadToEndAsync();
            process.Dispose();
            Assert.Contains("is in use", error, StringComparison.Ordinal);
        }

        throw new TimeoutException(error);
    }

    private static Process Start(int port, params string[] arguments) =>
        Process.Start(new ProcessStartInfo(Runs.OurProgram, ["dev", string.Create(CultureInfo.InvariantCulture, $"-port-base={port}"), .. arguments])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;

    [GeneratedRegex(@"/\S+/(server|client)-\d\.log", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex LogPath();

    [GeneratedRegex(@"(?<=\s)\d+(?=  /)", RegexOptions.None, 60_000)]
    private static partial Regex ProcessId();
}
