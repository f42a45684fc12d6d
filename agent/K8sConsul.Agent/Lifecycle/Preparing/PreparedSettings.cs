using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Dns;
using K8sConsul.Agent.Lifecycle.Restarts;
using K8sConsul.Agent.Tls;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Preparing;

/// <summary>A configuration that has passed the <see cref="Preparation"/>. An agent is built and reloaded only from this.</summary>
public sealed class PreparedSettings
{
    internal PreparedSettings(
        RuntimeConfig config, LogLevel level, RestartSettings restart, AgentTls tls, DnsConfiguration? dns, IReadOnlyList<string> warnings)
    {
        Config = config;
        LogLevel = level;
        Restart = restart;
        Tls = tls;
        Dns = dns;
        Warnings = warnings;
    }

    public RuntimeConfig Config { get; }

    public LogLevel LogLevel { get; }

    /// <summary>In addition to the <see cref="ConfigOutcome.Warnings"/> of the loader.</summary>
    public IReadOnlyList<string> Warnings { get; }

    internal RestartSettings Restart { get; }

    /// <summary>With the content that the files had at the preparation.</summary>
    internal AgentTls Tls { get; }

    /// <summary>Null without a DNS port.</summary>
    internal DnsConfiguration? Dns { get; }
}
