using K8sConsul.Addresses;
using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Agent.Configuration.Schema;
using K8sConsul.Go;

namespace K8sConsul.Agent.Configuration;

/// <summary>From merged settings to a runtime configuration. Parts: addresses, services, and the plain values here.</summary>
/// <remarks>
/// Two kinds of mistakes, as in Consul: some end the building at once (<see cref="ConfigRefusedException"/>), those in values
/// are collected and told when nothing else is wrong.
/// </remarks>
internal sealed partial class RuntimeConfigBuilder
{
    /// <summary>Of one raft multiplier; a server with the default of 5 waits five times as long.</summary>
    private static readonly TimeSpan _raftTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _raftLease = TimeSpan.FromMilliseconds(500);

    /// <summary>Not among the <see cref="ConfigDefaults"/>, because setting even this value turns the short pauses off.</summary>
    private static readonly TimeSpan _retryInterval = TimeSpan.FromSeconds(30);

    private const int RaftMultiplierMax = 10;

    /// <summary>Not among the <see cref="ConfigDefaults"/>, because setting even this value ends the allowance of proxies.</summary>
    private const int HttpConnectionsPerClientDefault = 200;

    /// <summary>For 250 sidecars. Each holds four connections, and one for each prepared query, and opens one for each report.</summary>
    private const int HttpProxyConnectionsMax = 2048;

    private readonly Settings _settings;
    private readonly ConfigHost _host;
    private readonly bool _devMode;
    private readonly ValueReader _values;
    private readonly ConfigWarnings _warnings;

    private string? _encryptMistake;
    private bool _dnsHasUnixSocket;

    public RuntimeConfigBuilder(Settings settings, ConfigHost host, bool devMode, ConfigWarnings warnings)
    {
        _settings = settings;
        _host = host;
        _devMode = devMode;
        _warnings = warnings;
        _values = new ValueReader(new AddressTemplate(host.Interfaces));
    }

    private ErrorList Mistakes => _values.Mistakes;

    private SortedDictionary<string, string> NodeMeta => _settings.TextMap("node_meta");

    /// <summary>After <see cref="Build"/>: what only the validation wants to know.</summary>
    public ValidationFacts Facts => new(Mistakes, _encryptMistake, _dnsHasUnixSocket);

    /// <param name="running">
    /// At a reload, the configuration of the start. Its names and addresses stay, because the machine may give other ones by now.
    /// </param>
    public RuntimeConfig Build(RuntimeConfig? running = null)
    {
        List<CheckDefinition> checks = [.. _settings.Sections("checks").Select(Check)];
        List<ServiceDefinition> services = [.. _settings.Sections("services").Select(Service)];
        PortConfig ports = Ports();
        AddressConfig addresses = running?.Addresses ?? Addresses(ports);
        DnsConfig dns = Dns();
        string datacenter = Text("datacenter").ToLowerInvariant();
        TelemetryConfig telemetry = Telemetry();
        RaftConfig raft = Raft();
        IdentityConfig identity = running is null ? Identity(datacenter) : running.Identity with { NodeMeta = NodeMeta };
        TlsConfig tls = new TlsSettings(_settings, Mistakes).Resolve(dns.Domain, identity, addresses);
        JudgeUnused();
        AclConfig acl;
        return new RuntimeConfig
        {
            DevMode = _devMode,
            Identity = identity,
            Server = Server(),
            Ports = ports,
            Join = running?.Join ?? Join(),
            Leave = Leave(),
            Gossip = Gossip(),
            Raft = raft,
            Autopilot = Autopilot(),
            Dns = dns,
            Http = Http(),
            Ui = Ui(),
            Tls = tls,
            Limits = Limits(),
            Queries = Queries(),
            Checks = Checks(),
            Acl = acl = Acl(),
            Audit = AuditSettings.Read(_settings.Section("audit"), acl.Enabled, _warnings),
            Mesh = Mesh(acl),
            Addresses = running?.Addresses ?? WithPeeringPort(WithGrpcTls(addresses, tls, acl), tls),
            Log = Log(),
            Telemetry = telemetry,
            Cache = Cache(),
            Timing = Timing(),
            ServiceDefinitions = services,
            CheckDefinitions = checks,
            RunsRemoteJobs = !Flag("disable_remote_exec"),
            AutoReload = Flag("auto_reload_config"),
            UseStreamingBackend = Flag("use_streaming_backend"),
            EnableStreaming = _settings.Section("rpc").Flag("enable_streaming") ?? false,
            Watches = [.. _settings.Trees("watches").Select(OpaqueJson.Of)],
        };
    }

    /// <summary>Values that count only with a feature that may be off: Consul judges them all the same.</summary>
    private void JudgeUnused()
    {
        _ = Duration("primary_gateways_interval");
        Settings autoConfig = _settings.Section("auto_config");
        WarnOfAddresses("AutoEncrypt.IPSAN", _settings.Section("auto_encrypt").Texts("ip_san"));
        WarnOfAddresses("auto_config.ip_sans", autoConfig.Texts("ip_sans"));
        Settings rules = autoConfig.Section("authorization").Section("static");
        foreach (string key in new[] { "expiration_leeway", "not_before_leeway", "clock_skew_leeway" })
        {
            _ = _values.Duration($"auto_config.authorization.static.{key}", rules.Text(key));
        }

        Settings connect = _settings.Section("connect");
        if ((connect.Flag("enable_mesh_gateway_wan_federation") ?? false) && !(connect.Flag("enabled") ?? false))
        {
            throw new ConfigRefusedException("'connect.enable_mesh_gateway_wan_federation=true' requires 'connect.enabled=true'");
        }

        void WarnOfAddresses(string name, IReadOnlyList<string> texts)
        {
            foreach (string text in texts.Where(text => !IpText.TryParse(text, out _)))
            {
                _warnings.Add($"Cannot parse ip {GoText.Quote(text)} from {name}");
            }
        }
    }

    private IdentityConfig Identity(string datacenter)
    {
        string primary = (_settings.Text("primary_datacenter") ?? Text("acl_datacenter")).ToLowerInvariant();
        string name = Text("node_name");
        return new IdentityConfig
        {
            NodeName = (name.Length == 0 ? DefaultNodeName.Of(_host, Text("data_dir")) : name).Trim(),
            NodeId = Text("node_id"),
            DisableHostNodeId = Flag("disable_host_node_id"),
            NodeMeta = NodeMeta,
            Datacenter = datacenter,
            PrimaryDatacenter = primary.Length == 0 ? datacenter : primary,
            Region = _settings.Section("locality").Text("region") ?? string.Empty,
            Zone = _settings.Section("locality").Text("zone") ?? string.Empty,
            DataDirectory = Text("data_dir"),
            PidFile = Text("pid_file"),
        };
    }

    private ServerConfig Server()
    {
        bool bootstrap = Flag("bootstrap");
        int expect = Integer(_settings, "bootstrap_expect");
        if (expect == 1)
        {
            _warnings.Add("BootstrapExpect is set to 1; this is the same as Bootstrap mode.");
            bootstrap = true;
            expect = 0;
        }

        return new ServerConfig
        {
            Enabled = Flag("server"),
            Bootstrap = bootstrap,
            BootstrapExpect = expect,
            RejoinAfterLeave = Flag("rejoin_after_leave"),
            ReadReplica = ReadReplica(bootstrap),
            RejoinAgeMax = RejoinAgeMax(),
            FormatVersionMax = FormatVersionMax(),
            JoinAddress = JoinAddress(),
            RpcHoldTimeout = Duration("performance", "rpc_hold_timeout"),
            Peering = _settings.Section("peering").Flag("enabled") ?? false,
            ExternalChecks = ExternalChecks(),
            Migration = Migration(),
            Backup = Backup(),
            BootstrapEntries = BootstrapEntries(),
        };
    }

    private LeaveConfig Leave()
    {
        bool server = Flag("server");
        return new LeaveConfig
        {
            OnTerminate = _settings.Flag("leave_on_terminate") ?? !server,
            SkipOnInterrupt = _settings.Flag("skip_leave_on_interrupt") ?? server,
            DrainTime = Duration("performance", "leave_drain_time"),
        };
    }

    private JoinConfig Join()
    {
        return new JoinConfig
        {
            StartLan = _values.JoinEntries("start_join", _settings.Texts("start_join")),
            StartWan = _values.JoinEntries("start_join_wan", _settings.Texts("start_join_wan")),
            RetryLan = _values.JoinEntries("retry_join", _settings.Texts("retry_join")),
            RetryWan = _values.JoinEntries("retry_join_wan", _settings.Texts("retry_join_wan")),
            RetryIntervalLan = IsSet("retry_interval") ? Duration("retry_interval") : _retryInterval,
            RetryIntervalWan = IsSet("retry_interval_wan") ? Duration("retry_interval_wan") : _retryInterval,
            RetryMaxLan = Integer(_settings, "retry_max"),
            RetryMaxWan = Integer(_settings, "retry_max_wan"),
            ShortPausesLan = !IsSet("retry_interval") && Integer(_settings, "retry_max") <= 0,
            ShortPausesWan = !IsSet("retry_interval_wan") && Integer(_settings, "retry_max_wan") <= 0,
        };

        bool IsSet(string key) => _settings.Text(key) is not null;
    }

    private GossipConfig Gossip()
    {
        string key = Text("encrypt");
        if (!Base64Text.TryDecode(key, out byte[] bytes, out int wrongByte))
        {
            // Told by the validation, in its place; here there is only no key.
            _encryptMistake = $"encrypt has invalid key: illegal base64 data at input byte {wrongByte}";
        }

        return new GossipConfig
        {
            Lan = GossipTimingOf("gossip_lan"),
            Wan = GossipTimingOf("gossip_wan"),
            EncryptKey = bytes,
            VerifyIncoming = Flag("encrypt_verify_incoming"),
            VerifyOutgoing = Flag("encrypt_verify_outgoing"),
            DisableKeyringFile = Flag("disable_keyring_file"),
            ReconnectTimeoutLan = Duration("reconnect_timeout"),
            ReconnectTimeoutWan = Duration("reconnect_timeout_wan"),
            AdvertiseReconnectTimeout = AdvertiseReconnectTimeout(),
            DisableCoordinates = Flag("disable_coordinates"),
        };
    }

    private GossipTiming GossipTimingOf(string section)
    {
        Settings settings = _settings.Section(section);
        return new GossipTiming
        {
            // Consul's texts have two dots here.
            GossipInterval = _values.Duration($"{section}..gossip_interval", settings.Text("gossip_interval")),
            GossipNodes = Integer(settings, "gossip_nodes"),
            ProbeInterval = _values.Duration($"{section}..probe_interval", settings.Text("probe_interval")),
            ProbeTimeout = _values.Duration($"{section}..probe_timeout", settings.Text("probe_timeout")),
            SuspicionMultiplier = Integer(settings, "suspicion_mult"),
            RetransmitMultiplier = Integer(settings, "retransmit_mult"),
        };
    }

    private RaftConfig Raft()
    {
        long multiplier = _settings.Section("performance").Integer("raft_multiplier") ?? 0;
        if (multiplier is < 1 or > RaftMultiplierMax)
        {
            throw new ConfigRefusedException(
                $"performance.raft_multiplier cannot be {multiplier}. Must be between 1 and {RaftMultiplierMax}");
        }

        return new RaftConfig
        {
            ProtocolVersion = Integer(_settings, "raft_protocol"),
            ConsulProtocolVersion = Integer(_settings, "protocol"),
            Multiplier = (int)multiplier,

            // Consul has far shorter timeouts in development mode. Here an only server elects itself at once, and needs none.
            HeartbeatTimeout = _raftTimeout * multiplier,
            ElectionTimeout = _raftTimeout * multiplier,
            LeaderLeaseTimeout = _raftLease * multiplier,
            SnapshotThreshold = Integer(_settings, "raft_snapshot_threshold"),
            SnapshotInterval = Duration("raft_snapshot_interval"),
            TrailingLogs = Integer(_settings, "raft_trailing_logs"),
            PreVoteDisabled = Flag("raft_prevote_disabled"),
        };
    }

    private AutopilotConfig Autopilot()
    {
        Settings autopilot = _settings.Section("autopilot");
        return new AutopilotConfig
        {
            CleanupDeadServers = autopilot.Flag("cleanup_dead_servers") ?? false,
            LastContactThreshold = Duration("autopilot", "last_contact_threshold"),
            TrailingLogsMax = Integer(autopilot, "max_trailing_logs"),
            QuorumMin = (uint)Math.Min(autopilot.Integer("min_quorum") ?? 0, uint.MaxValue),
            ServerStabilizationTime = Duration("autopilot", "server_stabilization_time"),
        };
    }

    private AclConfig Acl()
    {
        Settings acl = _settings.Section("acl");
        Settings tokens = acl.Section("tokens");
        // What a token grants is remembered as a whole, for no longer than any part of it may be.
        TimeSpan policyTtl = _values.Duration("acl.policy_ttl", acl.Text("policy_ttl"));
        TimeSpan roleTtl = _values.Duration("acl.role_ttl", acl.Text("role_ttl"));

        // The old name is told only where it was the one in use.
        TimeSpan tokenTtl = acl.Text("token_ttl") is { } ttl
            ? _values.Duration("acl.token_ttl", ttl)
            : _values.Duration("acl_ttl", _settings.Text("acl_ttl"));
        string replicationToken = tokens.Text("replication") ?? Text("acl_replication_token");
        return new AclConfig
        {
            // Old configurations switch ACLs on by naming the datacenter that holds them.
            Enabled = (acl.Flag("enabled") ?? false) || Text("acl_datacenter").Length > 0,
            DefaultPolicy = _settings.Text("acl_default_policy") ?? acl.Text("default_policy") ?? string.Empty,
            DownPolicy = _settings.Text("acl_down_policy") ?? acl.Text("down_policy") ?? string.Empty,
            DefaultToken = tokens.Text("default") ?? Text("acl_token"),
            AgentToken = tokens.Text("agent") ?? Text("acl_agent_token"),
            RecoveryToken = tokens.Text("agent_recovery") ?? tokens.Text("agent_master") ?? Text("acl_agent_master_token"),
            ConfigFileToken = tokens.Text("config_file_service_registration") ?? string.Empty,
            ReplicationToken = replicationToken,

            // The old key was there for nothing else.
            ReplicatesTokens = acl.Flag("enable_token_replication") ?? _settings.Flag("enable_acl_replication") ?? Text("acl_replication_token").Length > 0,
            DnsToken = tokens.Text("dns") ?? string.Empty,
            InitialManagementToken = tokens.Text("initial_management") ?? tokens.Text("master") ?? Text("acl_master_token"),
            TokenTtl = new[] { tokenTtl, policyTtl, roleTtl }.Where(static ttl => ttl > TimeSpan.Zero).DefaultIfEmpty(TimeSpan.FromSeconds(30)).Min(),
            KeepsTokens = acl.Flag("enable_token_persistence") ?? false,
            EnableKeyListPolicy = acl.Flag("enable_key_list_policy") ?? _settings.Flag("acl_enable_key_list_policy") ?? false,
        };
    }

    private QueryConfig Queries()
    {
        return new QueryConfig
        {
            DefaultQueryTime = Duration("default_query_time"),
            MaxQueryTime = Duration("max_query_time"),
            DiscoveryMaxStale = Duration("discovery_max_stale"),
            SessionTtlMin = Duration("session_ttl_min"),
        };
    }

    private CheckConfig Checks()
    {
        bool remote = Flag("enable_script_checks");
        return new CheckConfig
        {
            EnableRemoteScripts = remote,
            EnableLocalScripts = _settings.Flag("enable_local_script_checks") ?? remote,
            UpdateInterval = Duration("check_update_interval"),
            OutputBytesMax = Integer(_settings, "check_output_max_size"),
            DiscardOutput = Flag("discard_check_output"),
        };
    }

    private LogConfig Log()
    {
        return new LogConfig
        {
            Level = Text("log_level"),
            Json = Flag("log_json"),
            File = Text("log_file"),
            RotateDuration = Duration("log_rotate_duration"),
            RotateBytes = _settings.Integer("log_rotate_bytes") ?? 0,
            RotateMaxFiles = Integer(_settings, "log_rotate_max_files"),
            Syslog = Flag("enable_syslog"),
            SyslogFacility = Text("syslog_facility"),
        };
    }

    private TimingConfig Timing()
    {
        return new TimingConfig
        {
            AntiEntropyInterval = TimeSpan.FromMinutes(1),
            CheckDeregisterIntervalMin = TimeSpan.FromMinutes(1),
            CheckReapInterval = TimeSpan.FromSeconds(30),
            CoordinateIntervalMin = TimeSpan.FromSeconds(15),
            CoordinateRateTarget = 64,
            CoordinateUpdateBatchSize = 128,
            CoordinateUpdateBatchesMax = 5,
            CoordinateUpdatePeriod = _devMode ? TimeSpan.FromMilliseconds(100) : TimeSpan.FromSeconds(5),
            ServerHealthInterval = _devMode ? TimeSpan.FromMilliseconds(10) : TimeSpan.FromSeconds(2),
        };
    }

    private TelemetryConfig Telemetry()
    {
        Settings telemetry = _settings.Section("telemetry");
        var allowed = new List<string>();
        var blocked = new List<string>();
        foreach (string rule in telemetry.Texts("prefix_filter"))
        {
            switch (rule)
            {
                case "":
                    _warnings.Add("Cannot have empty filter rule in prefix_filter");
                    break;
                case ['+', ..]:
                    allowed.Add(rule[1..]);
                    break;
                case ['-', ..]:
                    blocked.Add(rule[1..]);
                    break;
                default:
                    _warnings.Add($"Filter rule must begin with either '+' or '-': {GoText.Quote(rule)}");
                    break;
            }
        }

        string prefix = telemetry.Text("metrics_prefix") ?? string.Empty;
        if (telemetry.Flag("disable_compat_1.9") == true)
        {
            blocked.Add(prefix.Length == 0 ? "http." : prefix + ".http.");
        }

        string disk = _devMode ? "/" : Text("data_dir");
        return new TelemetryConfig
        {
            MetricsPrefix = prefix,
            DisableHostname = telemetry.Flag("disable_hostname") ?? false,
            FilterDefault = telemetry.Flag("filter_default") ?? false,
            AllowedPrefixes = allowed,
            BlockedPrefixes = blocked,
            PrometheusRetentionTime = _values.Duration("prometheus_retention_time", telemetry.Text("prometheus_retention_time")),
            StatsdAddress = telemetry.Text("statsd_address") ?? string.Empty,
            StatsiteAddress = telemetry.Text("statsite_address") ?? string.Empty,
            DogstatsdAddress = telemetry.Text("dogstatsd_addr") ?? string.Empty,
            DogstatsdTags = [.. telemetry.Texts("dogstatsd_tags")],
            HostMetricsPath = telemetry.Flag("enable_host_metrics") == true ? disk : null,
        };
    }

    private CacheConfig Cache()
    {
        Settings cache = _settings.Section("cache");
        double rate = cache.Real("entry_fetch_rate") ?? double.PositiveInfinity;
        long burst = cache.Integer("entry_fetch_max_burst") ?? 0;
        if (rate <= 0)
        {
            throw new ConfigRefusedException($"cache.entry_fetch_rate must be strictly positive, was: {GoReal.Format(rate)}");
        }

        if (burst <= 0)
        {
            throw new ConfigRefusedException($"cache.entry_fetch_max_burst must be strictly positive, was: {burst}");
        }

        return new CacheConfig { EntryFetchRate = rate, EntryFetchBurstMax = Clamped(burst) };
    }

    private string Text(string key)
    {
        return _settings.Text(key) ?? string.Empty;
    }

    private bool Flag(string key)
    {
        return _settings.Flag(key) ?? false;
    }

    private TimeSpan Duration(string key)
    {
        return _values.Duration(key, _settings.Text(key));
    }

    private TimeSpan Duration(string section, string key)
    {
        return _values.Duration($"{section}.{key}", _settings.Section(section).Text(key));
    }

    private static int Integer(Settings settings, string key)
    {
        return Clamped(settings.Integer(key) ?? 0);
    }

    /// <summary>Go's int has 64 bits; nothing configured needs more than 31 of them, and the largest means "very many".</summary>
    private static int Clamped(long value)
    {
        return (int)Math.Clamp(value, int.MinValue, int.MaxValue);
    }
}
