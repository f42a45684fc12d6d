using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Dns;
using K8sConsul.Agent.Lifecycle.Settings;
using K8sConsul.Agent.Local;
using K8sConsul.Agent.Tls;
using K8sConsul.Agent.Watches;
using K8sConsul.Server.Certificates;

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
            ?? (DnsConfiguration.TryCreate(DnsSettings.Of(config), out _, out string? dns) ? null : dns)
            ?? (CanReadFiles(config.Tls) ? TlsMistake(config.Tls) : null);
    }

    /// <summary>As <see cref="FindError"/>, for the machine and the user that will run the agent. Its TLS files must be there.</summary>
    public static string? FindErrorHere(RuntimeConfig config) => FindError(config) ?? TlsMistake(config.Tls);

    /// <summary>The warnings of the agent's start, and the TLS files that could not be checked.</summary>
    public static IEnumerable<string> FindWarnings(RuntimeConfig config, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(config);
        List<string> warnings = [];
        bool isSecondary = config.Identity.PrimaryDatacenter is { Length: > 0 } primary && primary != config.Identity.Datacenter;
        if (config.Server.Enabled && InitialCaSettings.FindWarning(ServerSettings.Mesh(config), isSecondary, now) is { } ca)
        {
            warnings.Add(ca);
        }

        // A configuration is often validated on another machine, by another user, or before its certificates are installed.
        if (!CanReadFiles(config.Tls) && TlsMistake(config.Tls) is { } tls)
        {
            warnings.Add("an agent would not start with the TLS files as they are here: " + tls);
        }

        return warnings;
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

    private static string? TlsMistake(TlsConfig tls)
    {
        try
        {
            _ = new AgentTls(tls);
            return null;
        }
        catch (TlsRefusedException refused)
        {
            return refused.Message;
        }
    }

    private static bool CanReadFiles(TlsConfig tls) => new[] { tls.Https, tls.InternalRpc }
        .SelectMany(static endpoint => new[] { endpoint.CaFile, endpoint.CaPath, endpoint.CertFile, endpoint.KeyFile })
        .All(static path => path.Length == 0 || CanRead(path));

    private static bool CanRead(string path)
    {
        try
        {
            if (Directory.Exists(path))
            {
                return Directory.GetFiles(path) is { Length: > 0 } files && files.All(CanRead);
            }

            File.OpenHandle(path).Dispose();
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
