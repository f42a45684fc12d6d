using System.Net;
using K8sConsul.Agent.Backups;
using K8sConsul.Agent.Checks.External;
using K8sConsul.Agent.Configuration;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Go;
using K8sConsul.Logging;
using K8sConsul.Posix;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Settings;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Lifecycle.Settings;

/// <summary>What the configuration means for the servers' part of an agent.</summary>
internal static class ServerSettings
{
    /// <summary>Ticks into which the heartbeat timeout is cut; fewer where that would make a tick shorter than the timer's grain.</summary>
    private const int HeartbeatTicks = 20;

    private static readonly TimeSpan TickMin = TimeSpan.FromMilliseconds(10);

    private static readonly TimeSpan TickMax = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// However patient an election is, a follower hears its leader this often: by default it counts as unhealthy after 200 ms without,
    /// and Consul's leaders send at least every 100 ms.
    /// </summary>
    private static readonly TimeSpan HeartbeatIntervalMax = TimeSpan.FromMilliseconds(100);

    public static ConsulServerOptions Of(AgentContext agent)
    {
        RuntimeConfig config = agent.Config;
        return new ConsulServerOptions
        {
            NodeName = config.Identity.NodeName,
            NodeId = agent.NodeId,
            Datacenter = config.Identity.Datacenter,
            RpcBind = config.Addresses.RpcBind.ToEndPoint(),
            RpcAdvertise = config.Addresses.RpcAdvertise.ToEndPoint(),
            DataDirectory = config.DevMode ? null : config.Identity.DataDirectory,
            Raft = WithinMemory(Raft(config.Raft, agent.NodeId), agent.Memory),
            Memory = agent.Memory,
            Jobs = agent.Jobs,
            Loops = agent.Loops,
            Bootstrap = config.Server.Bootstrap || config.DevMode,
            HasJoinAddresses = config.Join.StartLan.Count + config.Join.RetryLan.Count > 0,
            BootstrapExpect = config.Server.ReadReplica ? 0 : config.Server.BootstrapExpect,
            FormatVersionMax = config.Server.FormatVersionMax,
            ReconnectTimeout = config.Gossip.ReconnectTimeoutLan,
            RpcHoldTimeout = config.Server.RpcHoldTimeout,
            RpcHandshakeTimeout = config.Limits.RpcHandshakeTimeout,
            RpcConnectionsPerClientMax = () => agent.Config.Limits.RpcConnectionsPerClientMax,
            RpcTls = agent.Tls,
            Certificates = agent.Tls.Validity,
            SignsForClients = config.Tls.AutoEncrypt.AllowTls,
            Joining = agent.Tls.ForJoining,
            JoinAddress = config.Server.JoinAddress,
            HasPeering = config.Server.Peering,
            IsAuditing = config.Audit.Sinks.Count > 0,
            EnableStreaming = config.EnableStreaming,
            BootstrapEntries = () => agent.Config.Server.BootstrapEntries,
            PublicApi = () => PublicApiOf(agent.Config),
            ReadLimits = new ReadLimits(config.Queries.DefaultQueryTime, config.Queries.MaxQueryTime),
            SessionTtlMin = config.Queries.SessionTtlMin > TimeSpan.Zero
                ? GoDuration.FromTimeSpan(config.Queries.SessionTtlMin)
                : new GoDuration(10_000_000_000),
            Routes = Routes(agent),
            Mesh = Mesh(config) with { TlsCaKeyFile = () => agent.Config.Tls.CaKeyFile },
            ExternalChecks = ExternalChecks(config.Server.ExternalChecks, agent.Time),
            Migration = Migration(agent),
            Backup = Backup(config.Server.Backup, agent.Time),
            Acl = AclSettings.Of(agent),
            CoordinatePeriod = config.Timing.CoordinateUpdatePeriod,
            Autopilot = new AutopilotRecord
            {
                CleanupDeadServers = config.Autopilot.CleanupDeadServers,
                LastContactThreshold = GoDuration.FromTimeSpan(config.Autopilot.LastContactThreshold),
                MaxTrailingLogs = (ulong)Math.Max(config.Autopilot.TrailingLogsMax, 0),
                MinQuorum = config.Autopilot.QuorumMin,
                ServerStabilizationTime = GoDuration.FromTimeSpan(config.Autopilot.ServerStabilizationTime),
            },
        };
    }

    public static MeshOptions Mesh(RuntimeConfig config) => new()
    {
        IsEnabled = config.Mesh.Enabled,
        AllowsByDefault = config.Mesh.AllowsByDefault,
        Domains = [config.Dns.Domain, config.Dns.AltDomain],
        CaProvider = config.Mesh.CaProvider,
        CaConfig = config.Mesh.CaConfig,
        VaultCredentialDirs = config.Mesh.VaultCredentialDirs,
        VaultAddresses = config.Mesh.VaultAddresses,
        VaultUseProxy = config.Mesh.VaultUseProxy,
    };

    /// <summary>Client agents need these too, for the routes that they forward.</summary>
    public static RouteSettings Routes(AgentContext agent) => new()
    {
        KvValueBytesMax = (long)agent.Config.Limits.KvValueBytesMax,
        TxnBytesMax = (long)agent.Config.Limits.TxnRequestBytesMax,
        ValidatesKvKeys = () => agent.Config.Http.ValidatesKvKeys,
        HasCoordinates = () => !agent.Config.Gossip.DisableCoordinates,
    };

    private static MigrationOptions? Migration(AgentContext agent)
    {
        MigrationConfig config = agent.Config.Server.Migration;
        if (!config.IsEnabled)
        {
            return null;
        }

        string name = config.TlsServerName is "" ? $"server.{agent.Source.Datacenter}.{agent.Config.Tls.Domain}" : config.TlsServerName;
        Uri[] addresses = [.. config.Source.Select(static address => new Uri(address))];
        return new MigrationOptions(addresses, config.TokenFile, () => agent.Tls.HttpsClient(name));
    }

    private static BackupOptions? Backup(BackupConfig config, TimeProvider time)
    {
        if (config.Folder.Length == 0)
        {
            return null;
        }

        return new BackupOptions(Path.GetFullPath(config.Folder), config.Interval, config.Keep, config.KeepDaily)
        {
            CopyAsync = config.CopyCommand.Count == 0 ? null : new CopyCommand(config.CopyCommand, config.CopyTimeout, time).RunAsync,
        };
    }

    private static ExternalCheckOptions? ExternalChecks(ExternalChecksConfig config, TimeProvider time)
    {
        var guard = new TargetGuard(config.AllowedNetworks, config.AllowedHosts);
        if (!config.Enabled)
        {
            return null;
        }

        return new ExternalCheckOptions(() => new ExternalProbes(guard, time), config.ChecksMax, AgentContext.Stagger)
        {
            SuccessBeforePassing = config.SuccessBeforePassing,
            FailuresBeforeWarning = config.FailuresBeforeWarning,
            FailuresBeforeCritical = config.FailuresBeforeCritical,
        };
    }

    /// <summary>
    /// The port for peers, if there is one. Otherwise the HTTPS port, unless it has no certificate or wants one from its clients; else the
    /// HTTP port. Those two count on the loopback address only if the server advertises such an address too.
    /// </summary>
    private static PublicApi? PublicApiOf(RuntimeConfig config)
    {
        TlsEndpointConfig tls = config.Tls.Https;
        if (config.Addresses.Peering is [var own, ..])
        {
            // Each server listens on its own bind address, so peers are given the addresses of all.
            IPEndPoint peering = own.Address.Equals(config.Addresses.Bind) ? new IPEndPoint(IPAddress.Any, own.Port) : own;
            return config.Addresses.PeeringUsesTls ? WithTls(peering) : Of(Uri.UriSchemeHttp, peering);
        }

        if (!tls.VerifyIncoming && config.Tls.HttpsHasCertificate && Find(config.Addresses.Https) is { } https)
        {
            return WithTls(https);
        }

        return Find(config.Addresses.Http) is { } http ? Of(Uri.UriSchemeHttp, http) : null;

        PublicApi WithTls(IPEndPoint at) => Of(Uri.UriSchemeHttps, at) with
        {
            CaPem = tls.CaFile.Length > 0 ? File.ReadAllText(tls.CaFile) : string.Empty,
            ServerName = tls.CaFile.Length > 0 ? $"server.{config.Identity.Datacenter}.{config.Tls.Domain}" : string.Empty,
        };

        IPEndPoint? Find(IReadOnlyList<ClientEndpoint> endpoints) =>
            endpoints.FirstOrDefault(endpoint => endpoint.Address is { } at && (!IPAddress.IsLoopback(at.Address) || IPAddress.IsLoopback(config.Addresses.AdvertiseWan)))?.Address;

        static PublicApi Of(string scheme, IPEndPoint at) =>
            new(scheme, at.Address.Equals(IPAddress.Any) || at.Address.Equals(IPAddress.IPv6Any) ? string.Empty : at.Address.ToString(), at.Port);
    }

    /// <summary>Fits Raft's buffers into the reserve of the memory budget, and has the process exit if that is not enough.</summary>
    private static RaftHostOptions WithinMemory(RaftHostOptions options, MemoryBudget memory) => options with
    {
        BufferBytesMax = () => memory.Shares.RaftBufferBytesMax,
        OnOutOfMemory = PrepareOutOfMemoryExit(),
    };

    private static Action<StoppedEntry?> PrepareOutOfMemoryExit()
    {
        StoppedEntry.Prepare();
        return ExitOutOfMemory;
    }

    /// <summary>It allocates nothing, and writes one line, because the operator reports a pod's last line.</summary>
    private static void ExitOutOfMemory(StoppedEntry? stopped)
    {
        ReadOnlySpan<byte> reason = "==> Consensus has run out of memory. Raise the server's memory limit."u8;
        ReadOnlySpan<byte> applying = " It was applying a log entry: "u8;
        Span<byte> line = stackalloc byte[reason.Length + applying.Length + StoppedEntry.TextBytesMax];
        reason.CopyTo(line);
        int length = reason.Length;
        if (stopped is { } entry)
        {
            applying.CopyTo(line[length..]);
            length += applying.Length;
            length += entry.Write(line[length..]);
        }

        line[length] = (byte)'\n';
        FatalExit.Prepare();
        ImmediateExit.Fail(line[..(length + 1)]);
    }

    public static RaftHostOptions Raft(RaftConfig raft, string nodeId)
    {
        TimeSpan tick = raft.HeartbeatTimeout / HeartbeatTicks;
        tick = tick < TickMin ? TickMin : tick > TickMax ? TickMax : tick;
        int heartbeat = Math.Max(4, (int)(raft.HeartbeatTimeout / tick));
        int lease = Math.Clamp((int)(raft.LeaderLeaseTimeout / tick), 2, heartbeat);
        int interval = Math.Clamp((int)(HeartbeatIntervalMax / tick), 1, Math.Min(Math.Max(heartbeat / 10, 1), lease - 1));
        return new RaftHostOptions
        {
            Self = new ServerId(nodeId),
            Tick = tick,
            SnapshotThreshold = (ulong)(raft.SnapshotThreshold > 0 ? raft.SnapshotThreshold : 16384),
            SnapshotInterval = raft.SnapshotInterval > TimeSpan.Zero ? raft.SnapshotInterval : TimeSpan.FromSeconds(30),
            Raft = new RaftOptions
            {
                HeartbeatTimeoutTicks = heartbeat,
                ElectionTimeoutTicks = Math.Max(heartbeat, (int)(raft.ElectionTimeout / tick)),
                LeaderLeaseTicks = lease,
                HeartbeatIntervalTicks = interval,
                ReadMode = ReadMode.Lease,
                PreVote = !raft.PreVoteDisabled,
                TrailingEntries = raft.TrailingLogs > 0 ? raft.TrailingLogs : 10240,
                Seed = (ulong)Random.Shared.NextInt64(),
            },
        };
    }
}
