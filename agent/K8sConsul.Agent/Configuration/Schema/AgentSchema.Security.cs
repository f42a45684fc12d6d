namespace K8sConsul.Agent.Configuration.Schema;

/// <summary>The keys of the audit log, ACLs and TLS. The last two have a section, and the flat keys of older releases.</summary>
internal static partial class AgentSchema
{
    /// <summary>One block of <c>audit.sink</c>. <see cref="AuditSettings"/> decodes it, so that a mistake in it stops no agent.</summary>
    public static ObjectSchema AuditSink => Object(
    [
        .. All(_text, "name type format path delivery_guarantee mode rotate_duration"),
        .. All(_integer, "rotate_bytes rotate_max_files"),
        Key("exclude", _texts),
    ]);

    private static ConfigKey[] Security() =>
    [
        Section("acl", Acl()),
        Text("acl_datacenter").ShownAs("ACLDatacenter", c => c.Identity.PrimaryDatacenter),
        .. All(_text, "acl_default_policy acl_down_policy acl_master_token acl_ttl"),
        .. All(_flag, "acl_enable_key_list_policy enable_acl_replication"),
        .. AllReloadable(_text, "acl_agent_master_token acl_agent_token acl_replication_token acl_token"),
        Section("audit", Flag("enabled"), Key("sink", new MapSchema(_opaque))),
        Section(
            "auto_encrypt",
            Flag("allow_tls").ShownAs("AutoEncryptAllowTLS", c => c.Tls.AutoEncrypt.AllowTls),
            Key("dns_san", _texts).ShownAs("AutoEncryptDNSSAN", c => c.Tls.AutoEncrypt.DnsNames),
            Flag("follow_ca"),
            Key("ip_san", _texts).ShownAs("AutoEncryptIPSAN", c => c.Tls.AutoEncrypt.IpAddresses),
            Flag("tls").ShownAs("AutoEncryptTLS", c => c.Tls.AutoEncrypt.Tls)),
        Section("tls", Tls()).Reloadable(),
        Text("ca_file").Reloadable().ShownAs("CAFile", c => c.Tls.InternalRpc.CaFile),
        Text("ca_path").Reloadable().ShownAs("CAPath", c => c.Tls.InternalRpc.CaPath),
        Text("cert_file").Reloadable().ShownAs("CertFile", c => c.Tls.InternalRpc.CertFile),
        Flag("enable_agent_tls_for_checks").Reloadable().ShownAs("EnableAgentTLSForChecks", c => c.Tls.UseForChecks),
        Text("server_name").Reloadable().ShownAs("ServerName", c => c.Tls.ServerName),
        Flag("verify_outgoing").Reloadable().ShownAs("VerifyOutgoing", c => c.Tls.InternalRpc.VerifyOutgoing),
        Flag("verify_server_hostname").Reloadable().ShownAs("VerifyServerHostname", c => c.Tls.VerifyServerHostname),
        .. AllReloadable(_text, "key_file tls_cipher_suites tls_min_version"),
        .. AllReloadable(_flag, "verify_incoming verify_incoming_https verify_incoming_rpc"),
    ];

    private static ConfigKey[] Acl() =>
    [
        Text("default_policy", "allow").ShownAs("ACLDefaultPolicy", c => c.Acl.DefaultPolicy),
        Text("down_policy", "extend-cache").ShownAs("ACLDownPolicy", c => c.Acl.DownPolicy),
        Flag("enable_key_list_policy").ShownAs("ACLEnableKeyListPolicy", c => c.Acl.EnableKeyListPolicy),
        Flag("enable_token_persistence").ShownAs("ACLEnableTokenPersistence", c => c.Acl.KeepsTokens),
        Flag("enable_token_replication").ShownAs("ACLTokenReplication", c => c.Acl.ReplicatesTokens),
        Flag("enabled", false).ShownAs("ACLsEnabled", c => c.Acl.Enabled),
        Flag("msp_disable_bootstrap"),
        .. All(_text, "disabled_ttl policy_ttl role_ttl token_ttl"),
        Section(
            "tokens",
            [
                .. AllReloadable(_text, "agent agent_master agent_recovery config_file_service_registration default dns replication"),
                .. All(_text, "initial_management master"),
                Key("managed_service_provider", new ListSchema(Texts("accessor_id secret_id"))),
            ]),
    ];

    private static ConfigKey[] Tls()
    {
        ConfigKey[] common =
        [
            .. All(_text, "ca_file ca_path cert_file key_file tls_min_version tls_cipher_suites tls_ecdh_curves"),
            .. All(_flag, "verify_incoming verify_outgoing"),
        ];
        return
        [
            Section("defaults", [.. common, Flag("verify_server_hostname")]),
            Section("internal_rpc", [.. common, Flag("verify_server_hostname")]),
            Section("https", common),
            Section("grpc", [.. common, Flag("use_auto_cert")]),
            Text("ca_key_file"),
            Flag("enable_agent_tls_for_checks"),
            Text("server_name"),
        ];
    }
}
