using K8sConsul.Agent.Configuration;
using K8sConsul.Logging;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Logging;

/// <summary>The agent's log as configured: the hub, the standard output, and a file and syslog where they are wanted.</summary>
public sealed class AgentLog : IDisposable
{
    private const string SyslogTag = "consul";

    private AgentLog(LogHub hub, StreamSink output)
    {
        Hub = hub;
        Output = output;
    }

    public LogHub Hub { get; }

    /// <summary>Closed until <see cref="StreamSink.Open"/>, which is called after the banner.</summary>
    public StreamSink Output { get; }

    /// <summary>Sets logging up.</summary>
    /// <param name="config">Format, file and syslog.</param>
    /// <param name="level">The level that the configuration names.</param>
    /// <param name="output">The standard output.</param>
    /// <param name="time">For the lines and for rotation.</param>
    /// <param name="log">Null when refused.</param>
    /// <param name="error">In Consul's words; empty when accepted.</param>
    public static bool TryCreate(LogConfig config, LogLevel level, Stream output, TimeProvider time, out AgentLog? log, out string error)
    {
        log = null;
        var hub = new LogHub(level, config.Json, time, LogNames.Naming);
        var stream = new StreamSink(output);
        hub.Add(stream);
        string refusal = new LogOutputs(hub, time, hub.CreateLogger(LogNames.Agent)).Apply(
            config.File.Length == 0 ? null : FileSettings(config),
            config.Syslog ? new SyslogSettings(config.SyslogFacility, SyslogTag) : null);
        if (refusal.Length > 0)
        {
            hub.Dispose();
            error = WhyNoLog(refusal);
            return false;
        }

        log = new AgentLog(hub, stream);
        error = string.Empty;
        return true;
    }

    /// <summary>Consul's text for a log file or a syslog that cannot be used.</summary>
    internal static string WhyNoLog(string reason) => $"Failed to setup logging: {reason}";

    private static LogFileSettings FileSettings(LogConfig config)
    {
        return new LogFileSettings(config.File, "consul.log")
        {
            RotateBytes = config.RotateBytes,
            RotateDuration = config.RotateDuration,
            RotateMaxFiles = config.RotateMaxFiles,
        };
    }

    /// <summary>The hub owns its sinks: it flushes them, and closes file and socket.</summary>
    public void Dispose()
    {
        Hub.Dispose();
    }
}
