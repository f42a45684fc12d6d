using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Dns;
using K8sConsul.Agent.Lifecycle.Settings;
using K8sConsul.Agent.Local;
using K8sConsul.Agent.Watches;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>What an agent refuses at its start although the configuration could be read: <c>consul validate</c> has to refuse it as well.</summary>
public static class StartRules
{
    private const int ProtocolVersionMin = 2;

    /// <summary>Of the Consul protocol and of Raft's alike.</summary>
    private const int ProtocolVersionMax = 3;

    /// <returns>The text with which the agent would end; null when its configuration is no reason to.</returns>
    public static string? FindError(RuntimeConfig config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return NodeIdentity.FindError(config.Identity)
            ?? ProtocolMistake(config)
            ?? WatchDefinition.FindError(config)
            ?? LocalRegistry.JudgeConfigured(config.ServiceDefinitions, config.CheckDefinitions, LocalSettings.Registry(config)).FirstOrDefault()?.Text
            ?? (DnsConfiguration.TryCreate(DnsSettings.Of(config), out _, out string? dns) ? null : dns);
    }

    /// <summary>Versions and policies that Consul does not know either. Of the Consul protocol zero and less mean the default, of Raft's zero does.</summary>
    internal static string? ProtocolMistake(RuntimeConfig config)
    {
        string role = config.Server.Enabled ? "server" : "client";
        int consul = config.Raft.ConsulProtocolVersion;
        if (consul is (> 0 and < ProtocolVersionMin) or > ProtocolVersionMax)
        {
            string why = consul < ProtocolVersionMin ? "low" : "high";
            return $"Failed to start Consul {role}: Protocol version '{consul}' too {why}. Must be in range: [{ProtocolVersionMin}, {ProtocolVersionMax}]";
        }

        if (config.Acl.Enabled && config.Acl.DefaultPolicy is not ("allow" or "deny"))
        {
            return $"Failed to start Consul {role}: Unsupported default ACL policy: {config.Acl.DefaultPolicy}";
        }

        if (config.Acl.Enabled && config.Acl.DownPolicy is not ("allow" or "deny" or "extend-cache" or "async-cache"))
        {
            return $"Failed to start Consul {role}: Unsupported down ACL policy: {config.Acl.DownPolicy}";
        }

        int raft = config.Raft.ProtocolVersion;
        return config.Server.Enabled && raft is (< 0 or > ProtocolVersionMax)
            ? $"Failed to start Consul server: Failed to start Raft: Protocol version {raft} must be >= 1 and <= {ProtocolVersionMax}"
            : null;
    }
}
