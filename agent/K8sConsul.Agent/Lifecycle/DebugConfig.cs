using K8sConsul.Agent.Api;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.State.Records;
using Values = System.Collections.Generic.SortedDictionary<string, object?>;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>The running configuration as <c>/v1/agent/self</c> shows it: every key of Consul's, secrets hidden.</summary>
/// <remarks>Keys of features that this build has not got have the value that switches them off.</remarks>
internal static class DebugConfig
{
    private const string Hidden = "hidden";

    private static readonly string[] _none = [];

    public static Values Of(RuntimeConfig config, string nodeId)
    {
        Values values = Unbuilt();
        AddIdentity(values, config, nodeId);
        AddNetwork(values, config);
        AddGrpc(values, config.Addresses, config.Ports);
        AddTls(values, config.Tls);
        AddGossip(values, config.Gossip);
        AddConsensus(values, config);
        AddClients(values, config);
        AddDns(values, config.Dns);
        AddChecks(values, config);
        return values;
    }

    private static void AddIdentity(Values values, RuntimeConfig config, string nodeId)
    {
        values["DataDir"] = config.Identity.DataDirectory;
        values["Datacenter"] = config.Identity.Datacenter;
        values["ACLDatacenter"] = config.Identity.PrimaryDatacenter;
        values["PrimaryDatacenter"] = config.Identity.PrimaryDatacenter;
        values["DevMode"] = config.DevMode;
        values["DisableHostNodeID"] = config.Identity.DisableHostNodeId;
        values["NodeID"] = nodeId;
        values["NodeMeta"] = Sorted.Of(config.Identity.NodeMeta);
        values["NodeName"] = config.Identity.NodeName;
        values["PidFile"] = config.Identity.PidFile;
        values["ServerMode"] = config.Server.Enabled;
        values["Bootstrap"] = config.Server.Bootstrap;
        values["BootstrapExpect"] = config.Server.BootstrapExpect;
        values["RejoinAfterLeave"] = config.Server.RejoinAfterLeave;
        values["LeaveDrainTime"] = config.Leave.DrainTime;
        values["LeaveOnTerm"] = config.Leave.OnTerminate;
        values["SkipLeaveOnInt"] = config.Leave.SkipOnInterrupt;
        values["ACLDefaultPolicy"] = config.Acl.DefaultPolicy;
        values["ACLDownPolicy"] = config.Acl.DownPolicy;
        values["ACLEnableKeyListPolicy"] = config.Acl.EnableKeyListPolicy;
        values["ACLEnableTokenPersistence"] = config.Acl.KeepsTokens;
        values["ACLTokenReplication"] = config.Acl.ReplicatesTokens;
        values["ACLsEnabled"] = config.Acl.Enabled;
        values["Logging"] = new Values(StringComparer.Ordinal)
        {
            ["EnableSyslog"] = config.Log.Syslog,
            ["LogFilePath"] = config.Log.File,
            ["LogJSON"] = config.Log.Json,
            ["LogLevel"] = config.Log.Level,
            ["LogRotateBytes"] = config.Log.RotateBytes,
            ["LogRotateDuration"] = config.Log.RotateDuration,
            ["LogRotateMaxFiles"] = config.Log.RotateMaxFiles,
            ["Name"] = string.Empty,
            ["SyslogFacility"] = config.Log.SyslogFacility,
        };
        values["Telemetry"] = Telemetry(config.Telemetry);
    }

    private static void AddNetwork(Values values, RuntimeConfig config)
    {
        AddressConfig addresses = config.Addresses;
        values["AdvertiseAddrLAN"] = addresses.AdvertiseLan.ToString();
        values["AdvertiseAddrWAN"] = addresses.AdvertiseWan.ToString();
        values["BindAddr"] = addresses.Bind.ToString();
        values["ClientAddrs"] = addresses.Client.Select(address => address.ToString());
        values["DNSAddrs"] = addresses.Dns.Select(address => "tcp://" + address).Concat(addresses.Dns.Select(address => "udp://" + address));
        values["HTTPAddrs"] = addresses.Http.Select(address => (address.IsUnixSocket ? "unix://" : "tcp://") + address);
        values["HTTPSAddrs"] = addresses.Https.Select(address => (address.IsUnixSocket ? "unix://" : "tcp://") + address);
        values["RPCAdvertiseAddr"] = "tcp://" + addresses.RpcAdvertise;
        values["RPCBindAddr"] = "tcp://" + addresses.RpcBind;
        values["SerfAdvertiseAddrLAN"] = "tcp://" + addresses.SerfLanAdvertise;
        values["SerfAdvertiseAddrWAN"] = addresses.SerfWanAdvertise is { } advertise ? "tcp://" + advertise : string.Empty;
        values["SerfBindAddrLAN"] = "tcp://" + addresses.SerfLanBind;
        values["SerfBindAddrWAN"] = addresses.SerfWanBind is { } bind ? "tcp://" + bind : string.Empty;
        values["SerfAllowedCIDRsLAN"] = (addresses.SerfLanAllowed ?? []).Select(network => network.ToString());
        values["SerfAllowedCIDRsWAN"] = (addresses.SerfWanAllowed ?? []).Select(network => network.ToString());
        values["TaggedAddresses"] = Sorted.Of(addresses.Tagged);
        values["TranslateWANAddrs"] = addresses.TranslateWan;
        if (config.Mesh.DefaultIntentionPolicy.Length > 0)
        {
            values["DefaultIntentionPolicy"] = config.Mesh.DefaultIntentionPolicy;
        }

        values["ConnectCAProvider"] = config.Mesh.CaProvider;
        values["ConnectEnabled"] = config.Mesh.Enabled;
        values["EnableCentralServiceConfig"] = config.Mesh.MergesCentralConfig;
        values["ConnectSidecarMaxPort"] = config.Ports.SidecarMax;
        values["ConnectSidecarMinPort"] = config.Ports.SidecarMin;
        values["DNSPort"] = config.Ports.Dns;
        values["ExposeMaxPort"] = config.Ports.ExposeMax;
        values["ExposeMinPort"] = config.Ports.ExposeMin;
        values["HTTPPort"] = config.Ports.Http;
        values["HTTPSPort"] = config.Ports.Https;
        values["SerfPortLAN"] = config.Ports.SerfLan;
        values["SerfPortWAN"] = config.Ports.SerfWan;
        values["ServerPort"] = config.Ports.Server;
        values["RetryJoinIntervalLAN"] = config.Join.RetryIntervalLan;
        values["RetryJoinIntervalWAN"] = config.Join.RetryIntervalWan;
        values["RetryJoinLAN"] = config.Join.RetryLan.Select(JoinEntry.Redacted);
        values["RetryJoinMaxAttemptsLAN"] = config.Join.RetryMaxLan;
        values["RetryJoinMaxAttemptsWAN"] = config.Join.RetryMaxWan;
        values["RetryJoinWAN"] = config.Join.RetryWan.Select(JoinEntry.Redacted);
        values["StartJoinAddrsLAN"] = config.Join.StartLan.Select(JoinEntry.Redacted);
        values["StartJoinAddrsWAN"] = config.Join.StartWan.Select(JoinEntry.Redacted);
        values["NonVotingServer"] = config.Server.ReadReplica;
    }

    /// <summary>Nomad places a sidecar or a gateway only where the port is positive.</summary>
    private static void AddGrpc(Values values, AddressConfig addresses, PortConfig ports)
    {
        values["GRPCAddrs"] = addresses.Grpc.Select(address => (address.IsUnixSocket ? "unix://" : "tcp://") + address);
        values["GRPCPort"] = addresses.Grpc.Count > 0 ? ports.Grpc : -1;
        values["GRPCTLSPort"] = addresses.GrpcTls.Count > 0 ? ports.GrpcTls : -1;
    }

    /// <summary>Where both endpoints have the same, it stands for the older key that sets both.</summary>
    private static void AddTls(Values values, TlsConfig tls)
    {
        TlsEndpointConfig rpc = tls.InternalRpc;
        bool both = tls.Https.VerifyIncoming && rpc.VerifyIncoming;
        values["AutoEncryptAllowTLS"] = tls.AutoEncrypt.AllowTls;
        values["AutoEncryptDNSSAN"] = tls.AutoEncrypt.DnsNames;
        values["AutoEncryptIPSAN"] = tls.AutoEncrypt.IpAddresses.Select(address => address.ToString());
        values["AutoEncryptTLS"] = tls.AutoEncrypt.Tls;
        values["CAFile"] = rpc.CaFile;
        values["CAPath"] = rpc.CaPath;
        values["CertFile"] = rpc.CertFile;
        values["EnableAgentTLSForChecks"] = tls.UseForChecks;
        values["ServerName"] = tls.ServerName;
        values["TLSCipherSuites"] = rpc.CipherSuites.Select(suite => (long)suite);
        values["TLSMinVersion"] = rpc.MinVersion.Length > 0 ? rpc.MinVersion : "tls12";
        values["VerifyIncoming"] = both;
        values["VerifyIncomingHTTPS"] = !both && tls.Https.VerifyIncoming;
        values["VerifyIncomingRPC"] = !both && rpc.VerifyIncoming;
        values["VerifyOutgoing"] = rpc.VerifyOutgoing;
        values["VerifyServerHostname"] = tls.VerifyServerHostname;
    }

    private static void AddGossip(Values values, GossipConfig gossip)
    {
        foreach ((string pool, GossipTiming timing) in new[] { ("LAN", gossip.Lan), ("WAN", gossip.Wan) })
        {
            values[$"Gossip{pool}GossipInterval"] = timing.GossipInterval;
            values[$"Gossip{pool}GossipNodes"] = timing.GossipNodes;
            values[$"Gossip{pool}ProbeInterval"] = timing.ProbeInterval;
            values[$"Gossip{pool}ProbeTimeout"] = timing.ProbeTimeout;
            values[$"Gossip{pool}RetransmitMult"] = timing.RetransmitMultiplier;
            values[$"Gossip{pool}SuspicionMult"] = timing.SuspicionMultiplier;
        }

        values["DisableCoordinates"] = gossip.DisableCoordinates;
        values["DisableKeyringFile"] = gossip.DisableKeyringFile;
        values["EncryptVerifyIncoming"] = gossip.VerifyIncoming;
        values["EncryptVerifyOutgoing"] = gossip.VerifyOutgoing;
        values["ReconnectTimeoutLAN"] = gossip.ReconnectTimeoutLan;
        values["ReconnectTimeoutWAN"] = gossip.ReconnectTimeoutWan;
    }

    private static void AddConsensus(Values values, RuntimeConfig config)
    {
        values["AutopilotCleanupDeadServers"] = config.Autopilot.CleanupDeadServers;
        values["AutopilotLastContactThreshold"] = config.Autopilot.LastContactThreshold;
        values["AutopilotMaxTrailingLogs"] = config.Autopilot.TrailingLogsMax;
        values["AutopilotMinQuorum"] = (long)config.Autopilot.QuorumMin;
        values["AutopilotServerStabilizationTime"] = config.Autopilot.ServerStabilizationTime;
        values["ConsulRaftElectionTimeout"] = config.Raft.ElectionTimeout;
        values["ConsulRaftHeartbeatTimeout"] = config.Raft.HeartbeatTimeout;
        values["ConsulRaftLeaderLeaseTimeout"] = config.Raft.LeaderLeaseTimeout;
        values["RPCProtocol"] = config.Raft.ConsulProtocolVersion;
        values["RaftProtocol"] = config.Raft.ProtocolVersion;
        values["RaftSnapshotInterval"] = config.Raft.SnapshotInterval;
        values["RaftSnapshotThreshold"] = config.Raft.SnapshotThreshold;
        values["RaftTrailingLogs"] = config.Raft.TrailingLogs;
        values["AEInterval"] = config.Timing.AntiEntropyInterval;
        values["CheckDeregisterIntervalMin"] = config.Timing.CheckDeregisterIntervalMin;
        values["CheckReapInterval"] = config.Timing.CheckReapInterval;
        values["ConsulCoordinateUpdateBatchSize"] = config.Timing.CoordinateUpdateBatchSize;
        values["ConsulCoordinateUpdateMaxBatches"] = config.Timing.CoordinateUpdateBatchesMax;
        values["ConsulCoordinateUpdatePeriod"] = config.Timing.CoordinateUpdatePeriod;
        values["ConsulServerHealthInterval"] = config.Timing.ServerHealthInterval;
        values["SyncCoordinateIntervalMin"] = config.Timing.CoordinateIntervalMin;
        values["SyncCoordinateRateTarget"] = config.Timing.CoordinateRateTarget;
    }

    private static void AddClients(Values values, RuntimeConfig config)
    {
        LimitsConfig limits = config.Limits;
        values["HTTPMaxConnsPerClient"] = limits.HttpConnectionsPerClientMax;
        values["HTTPSHandshakeTimeout"] = limits.HttpsHandshakeTimeout;
        values["KVMaxValueSize"] = limits.KvValueBytesMax;
        values["RPCHandshakeTimeout"] = limits.RpcHandshakeTimeout;
        values["RPCHoldTimeout"] = config.Server.RpcHoldTimeout;
        values["RPCMaxBurst"] = limits.RpcBurstMax;
        values["RPCMaxConnsPerClient"] = limits.RpcConnectionsPerClientMax;
        values["RPCRateLimit"] = double.IsPositiveInfinity(limits.RpcRate) ? -1.0 : limits.RpcRate;
        values["TxnMaxReqLen"] = limits.TxnRequestBytesMax;
        values["AllowWriteHTTPFrom"] = (config.Http.AllowWriteFrom ?? []).Select(network => network.ToString());
        values["DisableHTTPUnprintableCharFilter"] = config.Http.DisableUnprintableCharFilter;
        values["HTTPBlockEndpoints"] = config.Http.BlockEndpoints;
        values["HTTPResponseHeaders"] = Sorted.Of(config.Http.ResponseHeaders);
        values["HTTPUseCache"] = config.Http.UseCache;
        values["EnableUI"] = config.Ui.Enabled;
        values["UIDir"] = config.Ui.Directory;
        values["UIContentPath"] = config.Ui.ContentPath;
        values["UnixSocketGroup"] = config.Http.UnixSocketGroup;
        values["UnixSocketMode"] = config.Http.UnixSocketMode;
        values["UnixSocketUser"] = config.Http.UnixSocketUser;
        values["Cache"] = new Values(StringComparer.Ordinal)
        {
            ["EntryFetchMaxBurst"] = config.Cache.EntryFetchBurstMax,

            // JSON has no infinity.
            ["EntryFetchRate"] = Math.Min(config.Cache.EntryFetchRate, double.MaxValue),
        };
        values["DefaultQueryTime"] = config.Queries.DefaultQueryTime;
        values["DiscoveryMaxStale"] = config.Queries.DiscoveryMaxStale;
        values["MaxQueryTime"] = config.Queries.MaxQueryTime;
        values["SessionTTLMin"] = config.Queries.SessionTtlMin;
    }

    private static void AddDns(Values values, DnsConfig dns)
    {
        values["DNSARecordLimit"] = dns.ARecordLimit;
        values["DNSAllowStale"] = dns.AllowStale;
        values["DNSAltDomain"] = dns.AltDomain.TrimEnd('.');
        values["DNSCacheMaxAge"] = dns.CacheMaxAge;
        values["DNSDisableCompression"] = dns.DisableCompression;
        values["DNSDomain"] = dns.Domain;
        values["DNSEnableTruncate"] = dns.EnableTruncate;
        values["DNSMaxStale"] = dns.MaxStale;
        values["DNSNodeMetaTXT"] = dns.NodeMetaTxt;
        values["DNSNodeTTL"] = dns.NodeTtl;
        values["DNSOnlyPassing"] = dns.OnlyPassing;
        values["DNSRecursorTimeout"] = dns.RecursorTimeout;
        values["DNSRecursors"] = dns.Recursors;
        values["DNSServiceTTL"] = Map(dns.ServiceTtl, ttl => ttl);
        values["DNSUDPAnswerLimit"] = dns.UdpAnswerLimit;
        values["DNSUseCache"] = dns.UseCache;
        values["DNSSOA"] = new Values(StringComparer.Ordinal)
        {
            ["Expire"] = (long)dns.Soa.ExpireSeconds,
            ["Minttl"] = (long)dns.Soa.MinTtlSeconds,
            ["Refresh"] = (long)dns.Soa.RefreshSeconds,
            ["Retry"] = (long)dns.Soa.RetrySeconds,
        };
    }

    private static void AddChecks(Values values, RuntimeConfig config)
    {
        values["DisableRemoteExec"] = !config.RunsRemoteJobs;
        values["CheckOutputMaxSize"] = config.Checks.OutputBytesMax;
        values["CheckUpdateInterval"] = config.Checks.UpdateInterval;
        values["DiscardCheckOutput"] = config.Checks.DiscardOutput;
        values["EnableLocalScriptChecks"] = config.Checks.EnableLocalScripts;
        values["EnableRemoteScriptChecks"] = config.Checks.EnableRemoteScripts;
        values["Checks"] = config.CheckDefinitions.Select(NodeCheck);
        values["Services"] = config.ServiceDefinitions.Select(Service);

        // 1.8.7 shows how many there are, and nothing of them.
        values["Watches"] = config.Watches.Select(static _ => new Values(StringComparer.Ordinal));
    }

    private static Values NodeCheck(CheckDefinition check)
    {
        Values values = Check(check);
        values["EnterpriseMeta"] = new Values(StringComparer.Ordinal);
        values["ID"] = check.Id;
        values["ServiceID"] = check.Record.ServiceId;
        values["Token"] = Hidden;
        return values;
    }

    private static Values ServiceCheck(CheckDefinition check)
    {
        Values values = Check(check);
        values["CheckID"] = check.Id;
        values["ProxyGRPC"] = string.Empty;
        values["ProxyHTTP"] = string.Empty;
        return values;
    }

    private static Values Check(CheckDefinition check)
    {
        var values = new Values(StringComparer.Ordinal)
        {
            ["Name"] = check.Name,
            ["Notes"] = check.Record.Notes,
            ["Status"] = check.Record.Status,
        };
        foreach (CheckField field in CheckField.All.Where(static field => !field.IsLater))
        {
            values[field.Name] = field.Get(check.Run);
        }

        values["Header"] = Map(check.Run.Header.ToDictionary(StringComparer.Ordinal), static texts => texts);
        return values;
    }

    private static Values Service(ServiceDefinition definition)
    {
        ServiceRecord service = definition.Record;
        return new Values(StringComparer.Ordinal)
        {
            ["Address"] = service.Address,

            // A file's single check is one of the list.
            ["Check"] = ServiceCheck(CheckDefinition.Empty),
            ["Checks"] = definition.Checks.Select(ServiceCheck),
            ["Connect"] = definition.HasConnect
                ? new Values(StringComparer.Ordinal)
                {
                    ["Native"] = service.ConnectNative,
                    ["SidecarService"] = definition.Sidecar is { } sidecar ? Service(sidecar) : null,
                }
                : null,
            ["EnableTagOverride"] = service.EnableTagOverride,
            ["EnterpriseMeta"] = new Values(StringComparer.Ordinal),
            ["ID"] = service.Id,
            ["Kind"] = service.Kind,
            ["Meta"] = Sorted.Of(service.Meta ?? StringMap.Empty),
            ["Name"] = service.Service,
            ["Port"] = service.Port,
            ["Proxy"] = service.Proxy is { } proxy
                ? new Values(StringComparer.Ordinal)
                {
                    ["DestinationServiceID"] = proxy.DestinationServiceId,
                    ["DestinationServiceName"] = proxy.DestinationServiceName,
                    ["LocalServiceAddress"] = proxy.LocalServiceAddress,
                    ["LocalServicePort"] = proxy.LocalServicePort,
                }
                : null,
            ["TaggedAddresses"] = Map(
                service.TaggedAddresses.ToDictionary(static address => address.Name, StringComparer.Ordinal),
                static address => new Values(StringComparer.Ordinal) { ["Address"] = address.Address, ["Port"] = address.Port }),
            ["Tags"] = service.Tags,
            ["Token"] = Hidden,
            ["Weights"] = new Values(StringComparer.Ordinal) { ["Passing"] = service.Weights.Passing, ["Warning"] = service.Weights.Warning },
        };
    }

    private static Values Telemetry(TelemetryConfig telemetry)
    {
        var values = new Values(StringComparer.Ordinal)
        {
            ["AllowedPrefixes"] = telemetry.AllowedPrefixes,
            ["BlockedPrefixes"] = telemetry.BlockedPrefixes,
            ["CirconusAPIToken"] = Hidden,
            ["Disable"] = false,
            ["DisableHostname"] = telemetry.DisableHostname,
            ["DogstatsdAddr"] = telemetry.DogstatsdAddress,
            ["DogstatsdTags"] = telemetry.DogstatsdTags,
            ["FilterDefault"] = telemetry.FilterDefault,
            ["MetricsPrefix"] = telemetry.MetricsPrefix,
            ["PrometheusRetentionTime"] = telemetry.PrometheusRetentionTime,
            ["StatsdAddr"] = telemetry.StatsdAddress,
            ["StatsiteAddr"] = telemetry.StatsiteAddress,
        };
        AddAll(
            values,
            string.Empty,
            "CirconusAPIApp CirconusAPIURL CirconusBrokerID CirconusBrokerSelectTag CirconusCheckDisplayName "
            + "CirconusCheckForceMetricActivation CirconusCheckID CirconusCheckInstanceID CirconusCheckSearchTag CirconusCheckTags "
            + "CirconusSubmissionInterval CirconusSubmissionURL");
        return values;
    }

    private static Values Unbuilt()
    {
        var values = new Values(StringComparer.Ordinal)
        {
            ["ACLDisabledTTL"] = TimeSpan.FromMinutes(2),
            ["ACLPolicyTTL"] = TimeSpan.FromSeconds(30),
            ["ACLRoleTTL"] = TimeSpan.Zero,
            ["ACLTokenTTL"] = TimeSpan.FromSeconds(30),
            ["AutoConfig"] = AutoConfig(),
            ["ConnectCAConfig"] = new Values(StringComparer.Ordinal),
            ["ConnectTestCALeafRootChangeSpread"] = TimeSpan.Zero,
            ["DisableAnonymousSignature"] = true,
            ["DisableUpdateCheck"] = true,
            ["EnterpriseRuntimeConfig"] = new Values(StringComparer.Ordinal),
            ["PrimaryGatewaysInterval"] = TimeSpan.FromSeconds(30),
            ["SegmentLimit"] = 64,
            ["SegmentNameLimit"] = 64,
            ["Version"] = ProductVersion.Compatible,
        };
        AddAll(values, Hidden, "ACLAgentMasterToken ACLAgentToken ACLMasterToken ACLReplicationToken ACLToken EncryptKey KeyFile");
        AddAll(
            values,
            value: false,
            "AutopilotDisableUpgradeMigration ConnectMeshGatewayWANFederationEnabled "
            + "EnableDebug TLSPreferServerCipherSuites");
        AddAll(
            values,
            string.Empty,
            "AutopilotRedundancyZoneTag AutopilotUpgradeVersionTag Revision SegmentName "
            + "VersionPrerelease");
        AddAll(
            values,
            _none,
            "ConfigEntryBootstrap PrimaryGateways Segments");
        return values;
    }

    private static Values AutoConfig()
    {
        var method = new Values(StringComparer.Ordinal)
        {
            ["ClockSkewLeeway"] = 0,
            ["ExpirationLeeway"] = 0,
            ["NotBeforeLeeway"] = 0,
        };
        AddAll(method, string.Empty, "BoundIssuer JWKSCACert JWKSURL OIDCDiscoveryCACert OIDCDiscoveryURL");
        AddAll(method, value: null, "BoundAudiences ClaimMappings JWTSupportedAlgs JWTValidationPubKeys ListClaimMappings");
        return new Values(StringComparer.Ordinal)
        {
            ["Authorizer"] = new Values(StringComparer.Ordinal)
            {
                ["AllowReuse"] = false,
                ["AuthMethod"] = new Values(StringComparer.Ordinal)
                {
                    ["ACLAuthMethodEnterpriseFields"] = new Values(StringComparer.Ordinal),
                    ["Config"] = method,
                    ["Description"] = string.Empty,
                    ["DisplayName"] = string.Empty,
                    ["EnterpriseMeta"] = new Values(StringComparer.Ordinal),
                    ["MaxTokenTTL"] = TimeSpan.Zero,
                    ["Name"] = "Auto Config Authorizer",
                    ["RaftIndex"] = new Values(StringComparer.Ordinal) { ["CreateIndex"] = 0, ["ModifyIndex"] = 0 },
                    ["TokenLocality"] = string.Empty,
                    ["Type"] = "jwt",
                },
                ["ClaimAssertions"] = _none,
                ["Enabled"] = false,
            },
            ["DNSSANs"] = _none,
            ["Enabled"] = false,
            ["IPSANs"] = _none,
            ["IntroToken"] = Hidden,
            ["IntroTokenFile"] = string.Empty,
            ["ServerAddresses"] = _none,
        };
    }

    private static void AddAll(Values values, object? value, string names)
    {
        foreach (string name in names.Split(' '))
        {
            values[name] = value;
        }
    }

    private static Values Map<T>(IReadOnlyDictionary<string, T> map, Func<T, object?> show)
    {
        var values = new Values(StringComparer.Ordinal);
        foreach ((string key, T value) in map)
        {
            values[key] = show(value);
        }

        return values;
    }
}
