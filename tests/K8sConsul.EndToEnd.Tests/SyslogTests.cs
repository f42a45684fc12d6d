using System.Globalization;
using K8sConsul.EndToEnd.Tests.Templates;

namespace K8sConsul.EndToEnd.Tests;

/// <summary>The published programs with a syslog.</summary>
public sealed class SyslogTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-syslog-").FullName;

    public void Dispose()
    {
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    [FullTier(Part.Integrations)]
    public async Task An_agent_logs_to_it_as_the_real_one_does()
    {
        using var syslog = new PrivateSyslog(Path.Combine(_folder, "run"));
        string expected = await LineOfAsync(syslog, RealConsulProgram.Locate(), "real");
        Assert.Equal(expected, await LineOfAsync(syslog, AgentProcess.Program, "ours"));
    }

    [Fact]
    public async Task Templates_log_to_it_without_time_and_level()
    {
        using var syslog = new PrivateSyslog(Path.Combine(_folder, "run"));
        await File.WriteAllTextAsync(Path.Combine(_folder, "in.ctmpl"), "x");
        await using TemplateProcess template = TemplateProcess.Start(
            _folder, "127.0.0.1:1", ["-template", "in.ctmpl:out", "-once", "-syslog", "-syslog-facility=daemon", "-syslog-name=renderer"],
            syslog.Launcher);
        Assert.Equal(0, await template.EndAsync());
        Assert.Matches("^<29>[A-Z][a-z]{2} [ 0-9]{2} [0-9:]{8} renderer\\[[0-9]+\\]: \\(runner\\) all templates rendered\n$", syslog.ReceiveUntil("all templates"));
    }

    /// <summary>The line that says where DNS is served, without what differs from run to run.</summary>
    private async Task<string> LineOfAsync(PrivateSyslog syslog, string program, string name)
    {
        await using var agent = new AgentProcess(name, _folder, "-server", "-bootstrap", "-syslog", "-hcl=syslog_facility = \"local3\"")
        {
            Executable = program,
            Launcher = syslog.Launcher,
        };
        agent.Start();
        string line = syslog.ReceiveUntil("network=udp");
        string id = string.Create(CultureInfo.InvariantCulture, $"consul[{agent.ProcessId}]: ");
        string[] halves = line.Split(id);
        Assert.Equal(2, halves.Length);

        // <157>Dec  1 01:18:49 consul[1915]: 2026-12-01T01:18:49.912Z [INFO] ...
        Assert.Equal(DateTimeOffset.Parse(halves[1].Split(' ')[0], CultureInfo.InvariantCulture).ToString("HH:mm:ss", CultureInfo.InvariantCulture), halves[0][^9..^1]);
        return halves[0][.."<157>Dec".Length] + halves[1][halves[1].IndexOf(' ', StringComparison.Ordinal)..]
            .Replace(agent.DnsPort.ToString(CultureInfo.InvariantCulture), "PORT", StringComparison.Ordinal);
    }
}
