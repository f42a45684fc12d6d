namespace K8sConsul.Agent.Configuration.Schema;

/// <summary>The keys of the node, its addresses, and its place in the cluster.</summary>
internal static partial class AgentSchema
{
    private static ConfigKey[] Node() =>
    [
        Flag("auto_reload_config"),
        Text("data_dir").ShownAs("DataDir", c => c.Identity.DataDirectory),
        Text("datacenter", "dc1").ShownAs("Datacenter", c => c.Identity.Datacenter),
        Flag("disable_host_node_id", true).ShownAs("DisableHostNodeID", c => c.Identity.DisableHostNodeId),
        Key("locality", Texts("region zone")),
        Text("node_id"),
        Key("node_meta", _textMap).Reloadable().ShownAs("NodeMeta", c => c.Identity.NodeMeta),
        Text("node_name").ShownAs("NodeName", c => c.Identity.NodeName),
        Text("pid_file").ShownAs("PidFile", c => c.Identity.PidFile),
        Text("primary_datacenter").ShownAs("PrimaryDatacenter", c => c.Identity.PrimaryDatacenter),
    ];

    private static ConfigKey[] Network() =>
    [
        Key("addresses", Texts("dns http https grpc grpc_tls peering")),
        Text("advertise_addr").ShownAs("AdvertiseAddrLAN", c => c.Addresses.AdvertiseLan),
        Text("advertise_addr_wan").ShownAs("AdvertiseAddrWAN", c => c.Addresses.AdvertiseWan),
        .. All(_text, "advertise_addr_ipv4 advertise_addr_ipv6 advertise_addr_wan_ipv4 advertise_addr_wan_ipv6 serf_lan serf_wan"),

        // Ours alone: Consul announces the ports at which it listens.
        Section("advertise_wan_ports", All(_integer, "server serf_wan")),
        Text("bind_addr", "0.0.0.0").ShownAs("BindAddr", c => c.Addresses.Bind),
        Text("client_addr", "127.0.0.1").ShownAs("ClientAddrs", c => c.Addresses.Client),
        Key("serf_lan_allowed_cidrs", _texts).ShownAs("SerfAllowedCIDRsLAN", c => c.Addresses.SerfLanAllowed ?? []),
        Key("serf_wan_allowed_cidrs", _texts).ShownAs("SerfAllowedCIDRsWAN", c => c.Addresses.SerfWanAllowed ?? []),
        Key("tagged_addresses", _textMap).ShownAs("TaggedAddresses", c => c.Addresses.Tagged),
        Flag("translate_wan_addrs").ShownAs("TranslateWANAddrs", c => c.Addresses.TranslateWan),
        Section(
            "ports",
            Integer("dns", 8600).ShownAs("DNSPort", c => c.Ports.Dns),
            Integer("expose_max_port", 21755).ShownAs("ExposeMaxPort", c => c.Ports.ExposeMax),
            Integer("expose_min_port", 21500).ShownAs("ExposeMinPort", c => c.Ports.ExposeMin),

            // Nomad places a sidecar or a gateway only where the port that is shown is positive.
            Integer("grpc", -1).ShownAs("GRPCPort", c => c.Addresses.Grpc.Count > 0 ? c.Ports.Grpc : -1),
            Integer("grpc_tls", -1).ShownAs("GRPCTLSPort", c => c.Addresses.GrpcTls.Count > 0 ? c.Ports.GrpcTls : -1),
            Integer("http", 8500).ShownAs("HTTPPort", c => c.Ports.Http),
            Integer("https", -1).ShownAs("HTTPSPort", c => c.Ports.Https),
            Integer("peering", -1),
            Integer("proxy_max_port", 20255),
            Integer("proxy_min_port", 20000),
            Integer("serf_lan", 8301).ShownAs("SerfPortLAN", c => c.Ports.SerfLan),
            Integer("serf_wan", 8302).ShownAs("SerfPortWAN", c => c.Ports.SerfWan),
            Integer("server", 8300).ShownAs("ServerPort", c => c.Ports.Server),
            Integer("sidecar_max_port", 21255).ShownAs("ConnectSidecarMaxPort", c => c.Ports.SidecarMax),
            Integer("sidecar_min_port", 21000).ShownAs("ConnectSidecarMinPort", c => c.Ports.SidecarMin)),
    ];

    private static ConfigKey[] Membership() =>
    [
        Text("advertise_reconnect_timeout"),
        Flag("disable_coordinates", false).ShownAs("DisableCoordinates", c => c.Gossip.DisableCoordinates),
        Flag("disable_keyring_file").ShownAs("DisableKeyringFile", c => c.Gossip.DisableKeyringFile),
        Text("encrypt"),
        Flag("encrypt_verify_incoming", true).ShownAs("EncryptVerifyIncoming", c => c.Gossip.VerifyIncoming),
        Flag("encrypt_verify_outgoing", true).ShownAs("EncryptVerifyOutgoing", c => c.Gossip.VerifyOutgoing),
        Flag("leave_on_terminate").ShownAs("LeaveOnTerm", c => c.Leave.OnTerminate),
        Text("reconnect_timeout", "72h").ShownAs("ReconnectTimeoutLAN", c => c.Gossip.ReconnectTimeoutLan),
        Text("reconnect_timeout_wan", "72h").ShownAs("ReconnectTimeoutWAN", c => c.Gossip.ReconnectTimeoutWan),
        Flag("rejoin_after_leave").ShownAs("RejoinAfterLeave", c => c.Server.RejoinAfterLeave),
        Text("retry_interval").ShownAs("RetryJoinIntervalLAN", c => c.Join.RetryIntervalLan),
        Text("retry_interval_wan").ShownAs("RetryJoinIntervalWAN", c => c.Join.RetryIntervalWan),
        Key("retry_join", _texts).ShownAs("RetryJoinLAN", c => c.Join.RetryLan.Select(JoinEntry.Redacted)),
        Key("retry_join_wan", _texts).ShownAs("RetryJoinWAN", c => c.Join.RetryWan.Select(JoinEntry.Redacted)),
        Integer("retry_max", 0).ShownAs("RetryJoinMaxAttemptsLAN", c => c.Join.RetryMaxLan),
        Integer("retry_max_wan", 0).ShownAs("RetryJoinMaxAttemptsWAN", c => c.Join.RetryMaxWan),
        Flag("skip_leave_on_interrupt").ShownAs("SkipLeaveOnInt", c => c.Leave.SkipOnInterrupt),
        Key("start_join", _texts).ShownAs("StartJoinAddrsLAN", c => c.Join.StartLan.Select(JoinEntry.Redacted)),
        Key("start_join_wan", _texts).ShownAs("StartJoinAddrsWAN", c => c.Join.StartWan.Select(JoinEntry.Redacted)),
        Section(
            "gossip_lan",
            Text("gossip_interval", "200ms").ShownAs("GossipLANGossipInterval", c => c.Gossip.Lan.GossipInterval),
            Integer("gossip_nodes", 3).ShownAs("GossipLANGossipNodes", c => c.Gossip.Lan.GossipNodes),
            Text("probe_interval", "1s").ShownAs("GossipLANProbeInterval", c => c.Gossip.Lan.ProbeInterval),
            Text("probe_timeout", "500ms").ShownAs("GossipLANProbeTimeout", c => c.Gossip.Lan.ProbeTimeout),
            Integer("retransmit_mult", 4).ShownAs("GossipLANRetransmitMult", c => c.Gossip.Lan.RetransmitMultiplier),
            Integer("suspicion_mult", 4).ShownAs("GossipLANSuspicionMult", c => c.Gossip.Lan.SuspicionMultiplier)),
        Section(
            "gossip_wan",
            Text("gossip_interval", "500ms").ShownAs("GossipWANGossipInterval", c => c.Gossip.Wan.GossipInterval),
            Integer("gossip_nodes", 3).ShownAs("GossipWANGossipNodes", c => c.Gossip.Wan.GossipNodes),
            Text("probe_interval", "5s").ShownAs("GossipWANProbeInterval", c => c.Gossip.Wan.ProbeInterval),
            Text("probe_timeout", "3s").ShownAs("GossipWANProbeTimeout", c => c.Gossip.Wan.ProbeTimeout),
            Integer("retransmit_mult", 4).ShownAs("GossipWANRetransmitMult", c => c.Gossip.Wan.RetransmitMultiplier),
            Integer("suspicion_mult", 6).ShownAs("GossipWANSuspicionMult", c => c.Gossip.Wan.SuspicionMultiplier)),
    ];

    private static ConfigKey[] Consensus() =>
    [
        Flag("bootstrap", false).ShownAs("Bootstrap", c => c.Server.Bootstrap),
        Integer("bootstrap_expect", 0).ShownAs("BootstrapExpect", c => c.Server.BootstrapExpect),
        Key("max_format_version", _integer),
        Flag("non_voting_server").ShownAs("NonVotingServer", c => c.Server.ReadReplica),
        Section("peering", Flag("enabled", true)),
        Integer("protocol", 2).ShownAs("RPCProtocol", c => c.Raft.ConsulProtocolVersion),
        Flag("raft_prevote_disabled"),
        Integer("raft_protocol", 3).ShownAs("RaftProtocol", c => c.Raft.ProtocolVersion),
        Text("raft_snapshot_interval", "30s").Reloadable().ShownAs("RaftSnapshotInterval", c => c.Raft.SnapshotInterval),
        Integer("raft_snapshot_threshold", 16384).Reloadable().ShownAs("RaftSnapshotThreshold", c => c.Raft.SnapshotThreshold),
        Integer("raft_trailing_logs", 10240).Reloadable().ShownAs("RaftTrailingLogs", c => c.Raft.TrailingLogs),
        Flag("read_replica"),
        Flag("server", false).ShownAs("ServerMode", c => c.Server.Enabled),
        Text("join_address"),
        Text("server_rejoin_age_max"),
        Section(
            "autopilot",
            Flag("cleanup_dead_servers", true).ShownAs("AutopilotCleanupDeadServers", c => c.Autopilot.CleanupDeadServers),
            Flag("disable_upgrade_migration"),
            Text("last_contact_threshold", "200ms").ShownAs("AutopilotLastContactThreshold", c => c.Autopilot.LastContactThreshold),
            Integer("max_trailing_logs", 250).ShownAs("AutopilotMaxTrailingLogs", c => c.Autopilot.TrailingLogsMax),
            Key("min_quorum", _unsigned).ShownAs("AutopilotMinQuorum", c => c.Autopilot.QuorumMin),
            Text("redundancy_zone_tag"),
            Text("server_stabilization_time", "10s").ShownAs("AutopilotServerStabilizationTime", c => c.Autopilot.ServerStabilizationTime),
            Text("upgrade_version_tag")),
        Section(
            "performance",
            Flag("enable_xds_load_balancing"),
            Text("grpc_keepalive_interval"),
            Text("grpc_keepalive_timeout"),
            Text("leave_drain_time", "5s").ShownAs("LeaveDrainTime", c => c.Leave.DrainTime),
            Integer("raft_multiplier", 5),
            Text("rpc_hold_timeout", "7s").ShownAs("RPCHoldTimeout", c => c.Server.RpcHoldTimeout)),
    ];
}
