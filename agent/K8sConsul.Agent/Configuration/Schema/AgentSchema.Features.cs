namespace K8sConsul.Agent.Configuration.Schema;

/// <summary>The keys of what an agent does for its users.</summary>
internal static partial class AgentSchema
{
    private static ConfigKey[] Clients() =>
    [
        Text("alt_domain").ShownAs("DNSAltDomain", c => c.Dns.AltDomain.TrimEnd('.')),
        Text("default_query_time", "300s").ShownAs("DefaultQueryTime", c => c.Queries.DefaultQueryTime),
        Flag("disable_http_unprintable_char_filter").ShownAs("DisableHTTPUnprintableCharFilter", c => c.Http.DisableUnprintableCharFilter),
        Flag("disable_kv_key_validation"),
        Text("discovery_max_stale").ShownAs("DiscoveryMaxStale", c => c.Queries.DiscoveryMaxStale),
        Text("domain", "consul.").ShownAs("DNSDomain", c => c.Dns.Domain),
        Text("max_query_time", "600s").ShownAs("MaxQueryTime", c => c.Queries.MaxQueryTime),
        Key("recursors", _texts).Reloadable().ShownAs("DNSRecursors", c => c.Dns.Recursors),
        Section("rpc", Flag("enable_streaming", true)),
        Text("session_ttl_min").ShownAs("SessionTTLMin", c => c.Queries.SessionTtlMin),
        Flag("ui").ShownAs("EnableUI", c => c.Ui.Enabled),
        Text("ui_content_path").ShownAs("UIContentPath", c => c.Ui.ContentPath),
        Text("ui_dir").ShownAs("UIDir", c => c.Ui.Directory),
        Flag("use_streaming_backend", true),
        Section(
            "cache",
            Integer("entry_fetch_max_burst", 2).ShownAs("Cache.EntryFetchMaxBurst", c => c.Cache.EntryFetchBurstMax),

            // JSON has no infinity.
            Real("entry_fetch_rate").ShownAs("Cache.EntryFetchRate", c => Math.Min(c.Cache.EntryFetchRate, double.MaxValue))).Reloadable(),
        Section(
            "unix_sockets",
            Text("group").ShownAs("UnixSocketGroup", c => c.Http.UnixSocketGroup),
            Text("mode").ShownAs("UnixSocketMode", c => c.Http.UnixSocketMode),
            Text("user").ShownAs("UnixSocketUser", c => c.Http.UnixSocketUser)),
        Section("dns_config", Dns()).Reloadable(),
        Section("http_config", Http()),
        Section("limits", Limits()),
        Section("ui_config", Ui()),
    ];

    private static ConfigKey[] Dns() =>
    [
        Integer("a_record_limit").ShownAs("DNSARecordLimit", c => c.Dns.ARecordLimit),
        Flag("allow_stale", true).ShownAs("DNSAllowStale", c => c.Dns.AllowStale),
        Text("cache_max_age").ShownAs("DNSCacheMaxAge", c => c.Dns.CacheMaxAge),
        Flag("disable_compression").ShownAs("DNSDisableCompression", c => c.Dns.DisableCompression),
        Flag("enable_additional_node_meta_txt", true).ShownAs("DNSNodeMetaTXT", c => c.Dns.NodeMetaTxt),
        Flag("enable_truncate").ShownAs("DNSEnableTruncate", c => c.Dns.EnableTruncate),
        Text("max_stale", "87600h").ShownAs("DNSMaxStale", c => c.Dns.MaxStale),
        Flag("multiple_tags"),
        Text("node_ttl").ShownAs("DNSNodeTTL", c => c.Dns.NodeTtl),
        Flag("only_passing").ShownAs("DNSOnlyPassing", c => c.Dns.OnlyPassing),
        Key("prefer", _textMap),
        Flag("prefer_namespace"),
        Text("recursor_strategy", "sequential"),
        Text("recursor_timeout", "2s").ShownAs("DNSRecursorTimeout", c => c.Dns.RecursorTimeout),
        Key("service_ttl", _textMap).ShownAs("DNSServiceTTL", c => c.Dns.ServiceTtl),
        Integer("udp_answer_limit", 3).ShownAs("DNSUDPAnswerLimit", c => c.Dns.UdpAnswerLimit),
        Flag("use_cache").ShownAs("DNSUseCache", c => c.Dns.UseCache),
        Section(
            "soa",
            Key("expire", _unsigned32, 86400).ShownAs("DNSSOA.Expire", c => c.Dns.Soa.ExpireSeconds),
            Key("min_ttl", _unsigned32, 0).ShownAs("DNSSOA.Minttl", c => c.Dns.Soa.MinTtlSeconds),
            Key("refresh", _unsigned32, 3600).ShownAs("DNSSOA.Refresh", c => c.Dns.Soa.RefreshSeconds),
            Key("retry", _unsigned32, 600).ShownAs("DNSSOA.Retry", c => c.Dns.Soa.RetrySeconds)),
    ];

    private static ConfigKey[] Http() =>
    [
        Key("allow_write_http_from", _texts).ShownAs("AllowWriteHTTPFrom", c => c.Http.AllowWriteFrom ?? []),
        Key("block_endpoints", _texts).ShownAs("HTTPBlockEndpoints", c => c.Http.BlockEndpoints),
        Integer("max_header_bytes"),
        Key("response_headers", _textMap).ShownAs("HTTPResponseHeaders", c => c.Http.ResponseHeaders),
        Flag("use_cache", true).ShownAs("HTTPUseCache", c => c.Http.UseCache),
        .. All(_text, "idle_timeout read_header_timeout read_timeout write_timeout"),
    ];

    private static ConfigKey[] Limits() =>
    [
        Integer("http_max_conns_per_client").Reloadable().ShownAs("HTTPMaxConnsPerClient", c => c.Limits.HttpConnectionsPerClientMax),
        Text("https_handshake_timeout", "5s").ShownAs("HTTPSHandshakeTimeout", c => c.Limits.HttpsHandshakeTimeout),
        Key("kv_max_value_size", _unsigned64, 524288).ShownAs("KVMaxValueSize", c => c.Limits.KvValueBytesMax),
        Section("request_limits", Text("mode"), Real("read_rate"), Real("write_rate")).Reloadable(),
        Text("rpc_client_timeout", "60s"),
        Text("rpc_handshake_timeout", "5s").ShownAs("RPCHandshakeTimeout", c => c.Limits.RpcHandshakeTimeout),
        Integer("rpc_max_burst", 1000).Reloadable().ShownAs("RPCMaxBurst", c => c.Limits.RpcBurstMax),
        Integer("rpc_max_conns_per_client", 100).Reloadable().ShownAs("RPCMaxConnsPerClient", c => c.Limits.RpcConnectionsPerClientMax),
        Real("rpc_rate", -1).Reloadable().ShownAs("RPCRateLimit", c => double.IsPositiveInfinity(c.Limits.RpcRate) ? -1 : c.Limits.RpcRate),
        Key("txn_max_req_len", _unsigned64, 524288).ShownAs("TxnMaxReqLen", c => c.Limits.TxnRequestBytesMax),
    ];

    private static ConfigKey[] Ui() =>
    [
        Flag("enabled"),
        .. All(_text, "content_path dir metrics_provider metrics_provider_options_json"),
        Key("dashboard_url_templates", _textMap),
        Key("metrics_provider_files", _texts),
        Section("metrics_proxy", Text("base_url"), Key("add_headers", new ListSchema(Texts("name value"))), Key("path_allowlist", _texts)),
    ];

    /// <summary>Services, checks, watches and the mesh.</summary>
    private static ConfigKey[] Local()
    {
        ObjectSchema check = Check();
        ObjectSchema service = Service(withSidecar: true);
        return
        [
            Key("check", check).Reloadable(),
            Key("checks", new ListSchema(check)).Reloadable(),
            Integer("check_output_max_size", 4096).ShownAs("CheckOutputMaxSize", c => c.Checks.OutputBytesMax),
            Text("check_update_interval", "5m").ShownAs("CheckUpdateInterval", c => c.Checks.UpdateInterval),
            Section("config_entries", Key("bootstrap", new ListSchema(_opaque))).Reloadable(),
            Text("default_intention_policy"),
            Flag("disable_remote_exec", true).ShownAs("DisableRemoteExec", c => !c.RunsRemoteJobs),
            Flag("discard_check_output").Reloadable().ShownAs("DiscardCheckOutput", c => c.Checks.DiscardOutput),
            Flag("enable_central_service_config", true).ShownAs("EnableCentralServiceConfig", c => c.Mesh.MergesCentralConfig),
            Flag("enable_local_script_checks").ShownAs("EnableLocalScriptChecks", c => c.Checks.EnableLocalScripts),
            Flag("enable_script_checks").ShownAs("EnableRemoteScriptChecks", c => c.Checks.EnableRemoteScripts),
            Key("service", service).Reloadable(),
            Key("services", new ListSchema(service)).Reloadable(),
            Key("watches", new ListSchema(_opaque)).Reloadable(),
            Section(
                "connect",
                Key("ca_config", _opaque),
                Text("ca_provider").ShownAs("ConnectCAProvider", c => c.Mesh.CaProvider),
                Flag("enable_mesh_gateway_wan_federation"),
                Flag("enabled").ShownAs("ConnectEnabled", c => c.Mesh.Enabled),
                Text("test_ca_leaf_root_change_spread"),
                Key("vault_addresses", _texts),
                Key("vault_credential_dirs", _texts),
                Flag("vault_use_proxy")),

            // Ours alone: Consul needs the separate program consul-esm.
            Section(
                "external_checks",
                Key("allowed_targets", _texts),
                Flag("enabled", false),
                Integer("failures_before_critical", 1),
                Integer("failures_before_warning", 0),
                Integer("max_checks", 1024),
                Integer("success_before_passing", 1)),
            Section("migration", Key("source", _texts), Text("tls_server_name"), Text("token_file")),

            // Ours alone: Consul Enterprise has a separate snapshot agent. BackupConfig has the defaults, so that a key that is set shows.
            Section(
                "backup",
                Key("copy_command", _texts),
                Text("copy_timeout"),
                Text("interval"),
                Integer("keep"),
                Integer("keep_daily"),
                Text("path")),
        ];
    }

    /// <summary>Logs and metrics.</summary>
    private static ConfigKey[] Output() =>
    [
        Flag("enable_syslog").ShownAs("Logging.EnableSyslog", c => c.Log.Syslog),
        Text("log_file").ShownAs("Logging.LogFilePath", c => c.Log.File),
        Flag("log_json").ShownAs("Logging.LogJSON", c => c.Log.Json),
        Text("log_level", "INFO").Reloadable().ShownAs("Logging.LogLevel", c => c.Log.Level),
        Integer("log_rotate_bytes").ShownAs("Logging.LogRotateBytes", c => c.Log.RotateBytes),
        Text("log_rotate_duration", "24h").ShownAs("Logging.LogRotateDuration", c => c.Log.RotateDuration),
        Integer("log_rotate_max_files").ShownAs("Logging.LogRotateMaxFiles", c => c.Log.RotateMaxFiles),
        Text("syslog_facility", "LOCAL0").ShownAs("Logging.SyslogFacility", c => c.Log.SyslogFacility),
        Section("telemetry", Telemetry()),
    ];

    private static ConfigKey[] Telemetry() =>
    [
        Flag("disable_compat_1.9").Reloadable(),
        Flag("disable_hostname").ShownAs("Telemetry.DisableHostname", c => c.Telemetry.DisableHostname),
        Text("dogstatsd_addr").ShownAs("Telemetry.DogstatsdAddr", c => c.Telemetry.DogstatsdAddress),
        Key("dogstatsd_tags", _texts).ShownAs("Telemetry.DogstatsdTags", c => c.Telemetry.DogstatsdTags),
        Flag("enable_host_metrics"),
        Flag("filter_default", true).Reloadable().ShownAs("Telemetry.FilterDefault", c => c.Telemetry.FilterDefault),
        Text("metrics_prefix", "consul").ShownAs("Telemetry.MetricsPrefix", c => c.Telemetry.MetricsPrefix),
        Key("prefix_filter", _texts).Reloadable(),
        Text("prometheus_retention_time").ShownAs("Telemetry.PrometheusRetentionTime", c => c.Telemetry.PrometheusRetentionTime),
        Flag("retry_failed_connection"),
        Text("statsd_address").ShownAs("Telemetry.StatsdAddr", c => c.Telemetry.StatsdAddress),
        Text("statsite_address").ShownAs("Telemetry.StatsiteAddr", c => c.Telemetry.StatsiteAddress),
        .. All(
            _text,
            "circonus_api_app circonus_api_token circonus_api_url circonus_broker_id circonus_broker_select_tag "
            + "circonus_check_display_name circonus_check_force_metric_activation circonus_check_id circonus_check_instance_id "
            + "circonus_check_search_tag circonus_check_tags circonus_submission_interval circonus_submission_url"),
    ];
}
