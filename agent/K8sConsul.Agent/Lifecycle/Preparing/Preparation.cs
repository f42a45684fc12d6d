using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Dns;
using K8sConsul.Agent.Http;
using K8sConsul.Agent.Lifecycle.Restarts;
using K8sConsul.Agent.Lifecycle.Settings;
using K8sConsul.Agent.Local;
using K8sConsul.Agent.Logging;
using K8sConsul.Agent.Membership;
using K8sConsul.Agent.Tls;
using K8sConsul.Agent.Watches;
using K8sConsul.Go;
using K8sConsul.Logging;
using K8sConsul.Server.Certificates;
using K8sConsul.Tracing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Preparing;

/// <summary>
/// Turns a loaded configuration and the environment into <see cref="PreparedSettings"/>. The start, a reload and both validations run
/// the same steps, so a rule about settings belongs here and not into a part. It reads certificates, and changes nothing.
/// </summary>
public sealed class Preparation
{
    private const int ProtocolVersionMin = 2;

    /// <summary>Of the Consul protocol and of Raft's alike.</summary>
    private const int ProtocolVersionMax = 3;

    private readonly RuntimeConfig _config;
    private readonly Purpose _purpose;
    private readonly List<string> _warnings = [];

    private Preparation(RuntimeConfig config, Purpose purpose)
    {
        _config = config;
        _purpose = purpose;
    }

    private enum Purpose
    {
        Start,
        Reload,

        /// <summary>The agent may run on another machine, so what only this one lacks is a warning.</summary>
        FilesAlone,
    }

    /// <param name="loaded">The files and the flags.</param>
    /// <param name="environment">Reads a variable; null if it is not set.</param>
    /// <exception cref="AgentFailedException">No agent starts with these settings.</exception>
    public static PreparedSettings ForStart(ConfigOutcome loaded, Func<string, string?> environment)
    {
        var preparation = new Preparation(ConfigOf(loaded), Purpose.Start);
        return preparation.Prepare(preparation.ReadEnvironment(environment))!;
    }

    /// <returns>Why <see cref="ForStart"/> would fail, or null.</returns>
    public static string? FindStartError(ConfigOutcome loaded, Func<string, string?> environment)
    {
        try
        {
            ForStart(loaded, environment);
            return null;
        }
        catch (AgentFailedException refused)
        {
            return refused.Message;
        }
    }

    /// <summary>Judges without this machine's environment. No agent can be built from the result.</summary>
    public static FileVerdict JudgeFiles(ConfigOutcome loaded, DateTimeOffset now)
    {
        try
        {
            var preparation = new Preparation(ConfigOf(loaded), Purpose.FilesAlone);
            preparation.WarnOfCa(now);
            preparation.Prepare(preparation.ReadEnvironment(static _ => null));
            return new FileVerdict(Error: null, preparation._warnings);
        }
        catch (AgentFailedException refused)
        {
            return new FileVerdict(refused.Message, Warnings: []);
        }
    }

    /// <summary>Prepares what the reload applies. The environment of a process does not change.</summary>
    /// <exception cref="AgentFailedException">The agent has to keep the settings that it has.</exception>
    internal static PreparedSettings ForReload(PreparedSettings started, ReloadPlan plan) =>
        new Preparation(plan.Config, Purpose.Reload).Prepare(started.Restart)!;

    private static RuntimeConfig ConfigOf(ConfigOutcome loaded) => loaded.Config ?? throw new AgentFailedException(loaded.Error);

    /// <returns>Null only for <see cref="Purpose.FilesAlone"/>, if this machine lacks the TLS files.</returns>
    private PreparedSettings? Prepare(RestartSettings restart)
    {
        CheckPaths();
        CheckBackupFolder();
        LogLevel level = PrepareLog();
        AgentTls? tls = PrepareTls();
        RefuseIf(NodeIdentity.FindError(_config.Identity));
        RefuseIf(FindProtocolError());
        RefuseIf(WatchDefinition.FindError(_config), "watches");
        DnsConfiguration? dns = PrepareDns();
        CheckServices();
        CheckHttp();

        // The operator's trial gives no verdict if only its own address is refused, so that check comes last.
        CheckGossip(restart);
        return tls is null ? null : new PreparedSettings(_config, level, restart, tls, dns, _warnings);
    }

    private RestartSettings ReadEnvironment(Func<string, string?> environment)
    {
        try
        {
            TraceExport.Check(environment);
        }
        catch (FormatException mistake)
        {
            throw new AgentFailedException(mistake.Message, mistake);
        }

        return RestartSettings.Read(environment, _config.Server.Enabled);
    }

    private void CheckPaths()
    {
        string[] paths =
        [
            _config.Identity.DataDirectory,
            _config.Identity.PidFile,
            _config.Log.File,
            _config.Server.Backup.Folder,
            _config.Tls.CaKeyFile,
            .. HttpSettings.SocketPaths(_config),
            .. TlsFiles.Of(_config.Tls.Https, _config.Tls.InternalRpc, _config.Tls.Grpc),
        ];
        if (Array.Find(paths, static path => path.Contains('\0', StringComparison.Ordinal)) is { } invalid)
        {
            throw new AgentFailedException($"the path {GoText.Quote(invalid)} contains a null character");
        }
    }

    /// <summary>A folder that cannot be written does not stop a server. The diagnosis reports it instead.</summary>
    private void CheckBackupFolder()
    {
        if (_config.Server.Backup.Folder is not { Length: > 0 } folder || _config.Identity.DataDirectory is not { Length: > 0 } data)
        {
            return;
        }

        string raft = Path.GetFullPath(Path.Combine(data, "raft")) + Path.DirectorySeparatorChar;
        if ((Path.GetFullPath(folder) + Path.DirectorySeparatorChar).StartsWith(raft, StringComparison.Ordinal))
        {
            throw new AgentFailedException("backup.path must not be in the folder raft of data_dir, which belongs to the Raft log");
        }
    }

    private LogLevel PrepareLog()
    {
        LogConfig log = _config.Log;
        if (!LogLevels.TryParse(log.Level, out LogLevel level))
        {
            throw new AgentFailedException(LogLevels.Unknown(log.Level));
        }

        if (log.Syslog && !SyslogFacilities.TryParse(log.SyslogFacility, out _))
        {
            throw new AgentFailedException(AgentLog.WhyNoLog(SyslogFacilities.Unknown(log.SyslogFacility)));
        }

        return level;
    }

    private AgentTls? PrepareTls()
    {
        try
        {
            return new AgentTls(_config.Tls);
        }
        catch (Exception failure) when (failure is TlsRefusedException or IOException or UnauthorizedAccessException)
        {
            // Files are often validated by another user, or before their certificates are installed.
            if (_purpose != Purpose.FilesAlone || TlsFiles.OfStart(_config.Tls).All(TlsFiles.CanRead))
            {
                throw Refusal(failure.Message, "tls configuration");
            }

            _warnings.Add("an agent would not start with the TLS files as they are here: " + failure.Message);
            return null;
        }
    }

    /// <summary>Of the Consul protocol, zero and less mean the default. Of Raft's, zero does.</summary>
    private string? FindProtocolError()
    {
        string failed = _config.Server.Enabled ? "Failed to start Consul server" : "Failed to start Consul client";
        int consul = _config.Raft.ConsulProtocolVersion;
        if (consul is (> 0 and < ProtocolVersionMin) or > ProtocolVersionMax)
        {
            string why = consul < ProtocolVersionMin ? "low" : "high";
            return $"{failed}: Protocol version '{consul}' too {why}. Must be in range: [{ProtocolVersionMin}, {ProtocolVersionMax}]";
        }

        AclConfig acl = _config.Acl;
        if (acl.Enabled && acl.DefaultPolicy is not ("allow" or "deny"))
        {
            return $"{failed}: Unsupported default ACL policy: {acl.DefaultPolicy}";
        }

        if (acl.Enabled && acl.DownPolicy is not ("allow" or "deny" or "extend-cache" or "async-cache"))
        {
            return $"{failed}: Unsupported down ACL policy: {acl.DownPolicy}";
        }

        int raft = _config.Raft.ProtocolVersion;
        return _config.Server.Enabled && raft is (< 0 or > ProtocolVersionMax)
            ? $"{failed}: Failed to start Raft: Protocol version {raft} must be >= 1 and <= {ProtocolVersionMax}"
            : null;
    }

    private DnsConfiguration? PrepareDns()
    {
        if (_config.Addresses.Dns.Count == 0)
        {
            return null;
        }

        return DnsConfiguration.TryCreate(DnsSettings.Of(_config), out DnsConfiguration? dns, out string? error)
            ? dns
            : throw Refusal(error, "dns config");
    }

    private void CheckGossip(RestartSettings restart)
    {
        IReadOnlyList<GossipPoolOptions> pools = GossipSettings.Preview(_config, restart);
        CheckGossipKey(pools[0]);
        foreach (GossipPoolOptions pool in pools)
        {
            if (pool.FindTagsError() is { } tags)
            {
                throw new AgentFailedException(GossipSettings.WhyNoPool(_config, pool.Pool, tags));
            }

            // The agent's own address is usually found on its machine.
            if (pool.FindAddressError() is { } address)
            {
                RefuseHere(GossipSettings.WhyNoPool(_config, pool.Pool, address));
            }
        }

        WarnOfInterval("gossip_lan.gossip_interval", _config.Gossip.Lan.GossipInterval);
        WarnOfInterval("gossip_lan.probe_interval", _config.Gossip.Lan.ProbeInterval);
        WarnOfInterval("gossip_wan.gossip_interval", _config.Gossip.Wan.GossipInterval);
        WarnOfInterval("gossip_wan.probe_interval", _config.Gossip.Wan.ProbeInterval);
    }

    /// <summary>A stored keyring takes precedence over the key. The <see cref="MachineCheck"/> looks for one.</summary>
    private void CheckGossipKey(GossipPoolOptions pool)
    {
        try
        {
            KeyringFile.Read(path: null, pool.EncryptKey.Span);
        }
        catch (KeyringException invalid) when (pool.KeyringFile is not null)
        {
            _warnings.Add($"encrypt: {invalid.Message}. An agent starts only if its data directory has a keyring already");
        }
        catch (KeyringException invalid)
        {
            throw new AgentFailedException(GossipSettings.WhyNoKeyring(invalid.Message), invalid);
        }
    }

    private void WarnOfInterval(string key, TimeSpan interval)
    {
        if (interval <= TimeSpan.Zero)
        {
            _warnings.Add($"{key} is not positive; the agent uses the default");
        }
    }

    /// <summary>A reload applies all else beside a definition that it refuses, so it leaves this to the registry.</summary>
    private void CheckServices()
    {
        if (_purpose != Purpose.Reload)
        {
            RegistryOptions options = LocalSettings.Registry(_config);
            RefuseIf(LocalRegistry.JudgeConfigured(_config.ServiceDefinitions, _config.CheckDefinitions, options).FirstOrDefault()?.Text);
        }
    }

    private void CheckHttp()
    {
        if (_config.Addresses is { Http: [], Https: [] })
        {
            return;
        }

        foreach ((string name, string value) in _config.Http.ResponseHeaders)
        {
            RefuseIf(ConfiguredHeaders.FindError(name, value));
        }

        foreach (string path in HttpSettings.SocketPaths(_config))
        {
            RefuseIf(UnixSocketFile.FindError(path, _config.Http.UnixSocketMode));
        }
    }

    /// <summary>A running server logs this itself.</summary>
    private void WarnOfCa(DateTimeOffset now)
    {
        bool isSecondary = _config.Identity.PrimaryDatacenter is { Length: > 0 } primary && primary != _config.Identity.Datacenter;
        if (_config.Server.Enabled && InitialCaSettings.FindWarning(ServerSettings.Mesh(_config), isSecondary, now) is { } warning)
        {
            _warnings.Add(warning);
        }
    }

    private void RefuseIf(string? error, string? reloaded = null)
    {
        if (error is not null)
        {
            throw Refusal(error, reloaded);
        }
    }

    /// <summary>For a reason that another machine may not have.</summary>
    private void RefuseHere(string reason)
    {
        if (_purpose != Purpose.FilesAlone)
        {
            throw new AgentFailedException(reason);
        }

        _warnings.Add(ConfigHost.WarningOf(reason));
    }

    /// <param name="reloaded">What Consul calls the settings when their reload fails; null if it gives only the error.</param>
    private AgentFailedException Refusal(string error, string? reloaded) =>
        new(_purpose == Purpose.Reload && reloaded is not null ? $"Failed reloading {reloaded}: {error}" : error);
}
