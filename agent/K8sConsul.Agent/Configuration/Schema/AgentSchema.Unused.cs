namespace K8sConsul.Agent.Configuration.Schema;

/// <summary>Keys that have no effect. <see cref="UnbuiltFeatures"/> refuses them or warns, where they ask for something.</summary>
internal static partial class AgentSchema
{
    private static ConfigKey[] Unused() =>
    [
        .. All(_flag, "disable_anonymous_signature disable_update_check enable_debug tls_prefer_server_cipher_suites"),
        .. All(_opaque, "cloud feature_gates raft_boltdb reporting snapshot_agent"),
        .. All(_text, "license_path partition segment"),
        .. All(_texts, "experiments primary_gateways"),
        Section("auto_config", AutoConfig()),
        Key("log_sublevels", _textMap),
        Text("primary_gateways_interval", "30s"),
        Section(
            "raft_logstore",
            Text("backend"),
            Section("boltdb", Flag("no_freelist_sync")),
            Flag("disable_log_cache"),
            Section("verification", Flag("enabled"), Text("interval")),
            Section("wal", Integer("segment_size_mb"))),
        Key("segments", new ListSchema(Object([.. All(_text, "name bind advertise"), Integer("port"), Flag("rpc_listener")]))),
        Section("xds", Real("update_max_per_second")),

        // Consul reads these and overrides them with its own constants.
        Section("consul", All(_opaque, "coordinate raft server")),
        Real("sync_coordinate_rate_target"),
        .. All(
            _text,
            "acl_disabled_ttl ae_interval check_deregister_interval_min check_reap_interval revision "
            + "sync_coordinate_interval_min version version_prerelease"),
    ];

    private static ConfigKey[] AutoConfig()
    {
        ConfigKey[] rules =
        [
            Flag("allow_reuse"),
            .. All(_textMap, "claim_mappings list_claim_mappings"),
            .. All(_texts, "bound_audiences claim_assertions jwt_validation_pub_keys jwt_supported_algs"),
            .. All(
                _text,
                "bound_issuer oidc_discovery_url oidc_discovery_ca_cert jwks_url jwks_ca_cert expiration_leeway "
                + "not_before_leeway clock_skew_leeway"),
        ];
        return
        [
            Flag("enabled"),
            .. All(_text, "intro_token intro_token_file"),
            .. All(_texts, "dns_sans ip_sans server_addresses"),
            Section("authorization", Flag("enabled"), Section("static", rules)),
        ];
    }
}
