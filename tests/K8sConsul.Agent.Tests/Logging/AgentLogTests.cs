using System.Text;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Logging;
using K8sConsul.Agent.Tests.Configuration;
using K8sConsul.Logging;
using K8sConsul.Logging.Tests;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Tests.Logging;

public sealed class AgentLogTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("log-");
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UnixEpoch.AddSeconds(1));

    public void Dispose()
    {
        _folder.Delete(recursive: true);
    }

    [Fact]
    public void Lines_wait_for_the_banner_and_stand_below_it()
    {
        var output = new MemoryStream();
        using AgentLog log = Create(new LogConfigBuilder().Config, output);
        ILogger logger = log.Hub.CreateLogger(LogNames.Agent);
        logger.ErrorStarting("early");
        log.Output.WriteRaw("==> banner\n");
        log.Output.Open();
        logger.ErrorStarting("late");
        log.Hub.Flush();
        Assert.Equal(
            "==> banner\n1970-01-01T00:00:01.000Z [ERROR] agent: Error starting agent: error=early\n"
            + "1970-01-01T00:00:01.000Z [ERROR] agent: Error starting agent: error=late\n",
            Encoding.UTF8.GetString(output.ToArray()));
    }

    [Fact]
    public void The_configured_file_gets_the_lines_and_is_followed_by_others()
    {
        var config = new LogConfigBuilder { File = _folder.FullName + "/", RotateBytes = 10, RotateMaxFiles = 2 }.Config;
        using (AgentLog log = Create(config, Stream.Null))
        {
            ILogger logger = log.Hub.CreateLogger(LogNames.Agent);
            for (int i = 0; i < 6; i++)
            {
                logger.ErrorStarting("x");
                _time.Advance(TimeSpan.FromSeconds(1));
            }
        }

        Assert.Equal(
            ["consul-4000000000.log", "consul-5000000000.log", "consul-6000000000.log"],
            _folder.GetFiles().Select(file => file.Name).Order(StringComparer.Ordinal));
        Assert.Equal(
            "1970-01-01T00:00:06.000Z [ERROR] agent: Error starting agent: error=x\n",
            File.ReadAllText(Path.Combine(_folder.FullName, "consul-6000000000.log")));
    }

    [Fact]
    public void A_file_that_cannot_be_made_is_told()
    {
        var config = new LogConfigBuilder { File = "/nonexistent/x/y" }.Config;
        Assert.False(AgentLog.TryCreate(config, LogLevel.Error, Stream.Null, _time, out _, out string error));
        Assert.Equal("Failed to setup logging: open /nonexistent/x/y-1000000000.log: no such file or directory", error);
    }

    [Fact]
    public void The_banner_is_that_of_Consul()
    {
        RuntimeConfig config = new ConfigLoader(FakeHost.Usual()).Load(new ConfigInputs
        {
            DevMode = true,
            HclFragments =
            [
                "node_name = \"n1\" client_addr = \"127.0.0.1 ::1\" ports { http = 28500 dns = 28600 serf_lan = 28301 serf_wan = 28302 }",
            ],
        }).Config!;
        Assert.Equal(
            $"""
                       Version: '1.8.7'
                       Release: '{Contracts.ConsulVersion.Product}'
                       Node ID: '49f0dab9-7784-f993-4a9a-f20cc001760e'
                     Node name: 'n1'
                    Datacenter: 'dc1' (Segment: '<all>')
                        Server: true (Bootstrap: false)
                   Client Addr: [127.0.0.1 ::1] (HTTP: 28500, HTTPS: -1, gRPC: 8502, DNS: 28600)
                  Cluster Addr: 127.0.0.1 (LAN: 28301, WAN: 28302)
                       Encrypt: Gossip: false, TLS-Outgoing: false, TLS-Incoming: false, Auto-Encrypt-TLS: false

            """,
            StartupBanner.Describe(config, "1.8.7", "49f0dab9-7784-f993-4a9a-f20cc001760e"));
    }

    [Fact]
    public void A_facility_that_syslog_has_not_is_refused()
    {
        var config = new LogConfigBuilder { Syslog = true, SyslogFacility = "zz!" }.Config;
        Assert.False(AgentLog.TryCreate(config, LogLevel.Error, Stream.Null, _time, out _, out string error));
        Assert.StartsWith("Failed to setup logging: invalid syslog facility: zz!. Valid facilities are: [KERN ", error, StringComparison.Ordinal);
    }

    private AgentLog Create(LogConfig config, Stream output)
    {
        Assert.True(LogLevels.TryParse(config.Level, out LogLevel level));
        Assert.True(AgentLog.TryCreate(config, level, output, _time, out AgentLog? log, out string error), error);
        return log!;
    }

    private sealed class LogConfigBuilder
    {
        public string Level { get; init; } = "ERR";

        public string File { get; init; } = string.Empty;

        public long RotateBytes { get; init; }

        public int RotateMaxFiles { get; init; }

        public bool Syslog { get; init; }

        public string SyslogFacility { get; init; } = "LOCAL0";

        public LogConfig Config => new()
        {
            Level = Level,
            Json = false,
            File = File,
            RotateDuration = TimeSpan.FromHours(24),
            RotateBytes = RotateBytes,
            RotateMaxFiles = RotateMaxFiles,
            Syslog = Syslog,
            SyslogFacility = SyslogFacility,
        };
    }
}
