using K8sConsul.Agent.Acl;
using K8sConsul.Agent.Api;
using K8sConsul.Agent.Audit;
using K8sConsul.Agent.Caching;
using K8sConsul.Agent.Certificates;
using K8sConsul.Agent.Cluster;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Agent.Dns;
using K8sConsul.Agent.Events;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Lifecycle.Parts;
using K8sConsul.Agent.Lifecycle.Restarts;
using K8sConsul.Agent.Lifecycle.Settings;
using K8sConsul.Agent.Proxies;
using K8sConsul.Agent.RemoteJobs;
using K8sConsul.Agent.Reporting;
using K8sConsul.Agent.Telemetry;
using K8sConsul.Agent.Watches;
using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.Metrics;
using K8sConsul.Outcomes;
using K8sConsul.Server;
using K8sConsul.Server.Consensus;
using K8sConsul.Storage;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>What an agent consists of. The constructor puts it together, and lists its parts in the order in which they start.</summary>
internal sealed class AgentParts
{
    private readonly AgentContext _agent;
    private readonly LocalServices _local;
    private readonly AgentCache _cache;
    private readonly DnsPort? _dns;
    private readonly HttpPort? _http;
    private readonly GrpcPorts? _grpc;
    private readonly ConfiguredWatches _watches;
    private readonly PartList _parts;

    /// <param name="server">With its log open; null on clients.</param>
    /// <param name="dns">Null where no DNS port is wanted.</param>
    private AgentParts(AgentContext agent, GossipPools gossip, ConsulServer? server, DnsConfiguration? dns, AgentRequests requests)
    {
        RuntimeConfig config = agent.Config;
        Func<RuntimeConfig> currentConfig = () => agent.Config; // For the parts that follow a reload.
        MetricsRegistry metrics = agent.Telemetry.Registry;
        var clusterFiles = new ClusterMemoryFiles(config.Identity.DataDirectory, agent.Logger);
        ClientCluster? chosen = server is null
            ? new ClientCluster(clusterFiles.Load(), agent.Source.Datacenter, () => gossip.Lan.Members, gossip.Foreign)
            : null;
        IClusterApi cluster = server is null
            ? new RpcClusterApi(
                agent.Source, currentConfig, agent.Tls, gossip.Lan, chosen!, ServerSettings.Routes(agent), agent.Memory, metrics, agent.Time)
            {
                Job = agent.Jobs.Job(JobKinds.Rpc),
            }
            : server.Api;
        ClusterTag? clusterTag = server is null ? null : new ClusterTag(server.Raft.History, gossip, agent.Logger);
        var client = cluster as RpcClusterApi;
        _agent = agent;
        Server = server;
        _local = new LocalServices(agent, cluster, gossip);
        var jobs = new JobRunner(cluster, agent.Source, currentConfig, agent.Tokens, agent.Time, agent.Logger);
        var events = new UserEvents(agent.Source.Node, () => _local.Registry.State.Current, jobs.Receive, agent.Logger);
        var authorizers = new AgentAuthorizers(AclSettings.Of(agent), server, cluster, agent.Source, agent.Tokens, agent.Time);
        var audit = AuditLog.Create(config.Audit, agent.Output, authorizers, agent.Jobs, agent.Time, agent.Logger);
        if (audit is not null)
        {
            metrics.Gauge("audit.lost_events", () => audit.LostEvents);
        }

        _cache = new AgentCache(
            cluster,
            authorizers,
            CacheSettings.Of(config),
            new CacheMetrics(metrics),
            agent.Time,
            AgentContext.Stagger,
            agent.Logs.CreateLogger("agent.cache"));
        IClusterApi cached = config.Http.UseCache ? _cache : cluster;
        ClientViews? views = ClientViews.Create(agent, client);
        ClusterMoves? moves = client is null ? null : new ClusterMoves(client, _cache, authorizers, _local.Sync);
        ClientClusterWatch? clusterWatch = chosen is null ? null : new ClientClusterWatch(
            chosen, clusterFiles, gossip.Lan.NextMembersAsync, client!.HasLeaderAsync, moves!.MoveAsync, agent.Time, agent.Logger);
        if (chosen is not null)
        {
            agent.Jobs.Probe(JobKinds.OwnCluster, chosen.FindError);
        }

        CertificateRenewal? renewal = client is null || !config.Tls.AutoEncrypt.Tls
            ? null
            : new CertificateRenewal(agent, client.Servers, _local.Sync.ServerJoined)
            {
                Candidates = () => [.. chosen!.Current.Candidates.Select(static candidate => candidate.RpcAddress.ToString())],
                NextChanges = () => [moves!.Next, chosen!.NextCandidate],
            };
        var certificates = new MeshCertificates(cluster, agent.Source, currentConfig, metrics, agent.Jobs, agent.Time, agent.Logger);
        ReserveKeeper? reserve = ReserveKeeper.Create(agent, dns is null ? null : views?.Store, _local.Sync.FirstFullSync);
        _dns = dns is null ? null : new DnsPort(agent, server, views?.Store, reserve?.Reserve, _cache, dns);
        Departure = new Departure(agent, gossip, server, _local.Sync);
        RegistratorLink? registrator = agent.Restart.HasRegistrator ? new RegistratorLink(agent, gossip.Lan, cluster, _local.Sync) : null;
        Task started = server is null ? _local.Sync.FirstFullSync : Task.CompletedTask;
        var control = new AgentControl(agent, gossip, server, client, _local.Registry.State, Departure, requests);
        ApiRoute[] ofPools = [.. new KeyringEndpoints(control, cluster).Routes(), .. new EventEndpoints(control, cluster, events, agent.Time).Routes()];
        IClusterApi reads = views?.InFrontOf(cached) ?? cached;
        var proxyInputs = new ProxyInputSource(views?.Store, cluster, agent.Time);
        var meshGateways = new MeshGatewayFeed(cluster, agent.Time);
        var proxyReports = new ProxyReports(() => _local.Registry.State.Current, agent.Time);
        AgentReporter reporter = Reporter(agent, cluster, proxyReports, registrator);
        ApiRoute[] ofReports = [reporter.Route(), new RegistratorReportEndpoint(reporter.Registrator).Route()];
        var feeds = new ServiceConfigEndpoints(currentConfig, _local.Registry, proxyInputs, certificates, meshGateways, agent.Time);
        ApiRoute[] ofMesh =
        [
            .. certificates.Routes(),
            .. feeds.Routes(),
            .. new ProxyHealthEndpoint(currentConfig, reads, agent.Memory, agent.Time).Routes(),
            .. new AuthorizeEndpoint(currentConfig, proxyInputs).Routes(),
            new ProxyReportEndpoint(proxyReports, _local.ProxyReadiness).Route(),
        ];
        var joins = new ClusterJoin(agent, gossip, server, chosen, requests.End);
        var status = new AgentStatusEndpoint(agent.Source, agent.Tls, () => joins.LanError, _local.Sync, gossip.Lan);
        _http = config.Addresses.Http.Count + config.Addresses.Https.Count == 0 ? null : new HttpPort(
            agent,
            control,
            _local,
            [.. ofPools, .. ofMesh, .. registrator?.Routes() ?? [], status.Route(), .. ofReports],
            _dns,
            new ReadinessGate(WithProbes(reads, agent, gossip, server), started, () => Departure.IsDraining),
            (server?.Api.Router ?? client!.Router).Routes,
            authorizers,
            audit);
        var observer = new LocalObserver(
            agent.Source, new ApiRouter([status.Route()]), cluster, server, () => gossip.Lan.Members, agent.Time)
        {
            OwnFindings = reporter.Assess,
        };
        _grpc = config.Addresses is { Grpc: [], GrpcTls: [], GrpcTlsMistake: null }
            ? null
            : new GrpcPorts(
                agent, new ApiRouter(new GrpcPortRoutes(cluster, feeds.HasProxyForAsync).Select(ofMesh)), cluster, authorizers, audit);
        _watches = new ConfiguredWatches(currentConfig, agent.Jobs, agent.Time, agent.Logger);
        SilentServerWatch? silent = client is null ? null : new SilentServerWatch(client, gossip.Lan, agent.Logger);
        FloodJoin? flood = gossip.Wan is { } wan ? new FloodJoin(agent, gossip.Lan, wan) : null;
        if (server is not null)
        {
            ServerGauges.Register(metrics, server, agent.Source.Datacenter);
            server.LeaderSeen += (_, _) => _local.Sync.TriggerChanges();
        }

        _parts = new PartList(
            [
                agent.Telemetry,
                new TracePart(agent.Source.Node),
                audit, // It stops after all ports.
                client,
                server is null ? null : new RpcPort(server, new ApiRouter(ofPools), audit), // Gossip tells the others where it is.
                gossip,
                server is null ? null : new Consensus(server, requests.End),
                clusterTag is null ? null : new LoopPart("cluster tag", clusterTag.RunAsync),
                ServerMetadata(agent) is { } metadata ? new LoopPart("server metadata", metadata.RunAsync) : null,
                registrator is null ? null : new LoopPart("registrator", registrator.HoldSyncAsync), // Before the first sync.
                _local,
                clusterWatch is null ? null : new LoopPart("cluster choice", clusterWatch.RunAsync),
                _cache,
                views?.Part,
                reserve is null ? null : new LoopPart("DNS reserve", reserve.RunAsync),
                certificates,
                _dns,
                _http,
                _grpc, // After all other listeners, which keep a port that both ask for.
                jobs,
                new LoopPart("gossip events", new GossipEvents(gossip, _local.Sync, events, server, silent, flood, agent.Logger).RunAsync),
                renewal is null ? null : new LoopPart("certificate", renewal.RunAsync),
                new LoopPart("coordinates", new CoordinateSender(agent, gossip.Lan, cluster).RunAsync),
                new LoopPart("reports", reporter.RunAsync),
                SelfChecks.Tokens(agent, authorizers, _dns),
                SelfChecks.Restart(agent),
                SelfChecks.Ports(agent),
                SelfChecks.DataDirectory(agent),
                SelfChecks.Metrics(agent, observer),
                _watches,
                server is null ? null : new LoopPart("cluster search", new ClusterSearch(agent, gossip, server.Founder).RunAsync),
                new LoopPart("joins", joins.RunAsync),
                flood is null ? null : new LoopPart("flood joins", flood.RunAsync),
                Departure,
            ],
            agent.Logger);
        agent.Jobs.Probe(JobKinds.AgentTask, _parts.FindFailure);
    }

    public Departure Departure { get; }

    /// <summary>Null on clients.</summary>
    public ConsulServer? Server { get; }

    /// <summary>Opens a server's log, on which all else of a server is built, and makes the parts. Nothing runs yet.</summary>
    /// <exception cref="AgentFailedException">The configuration or the log cannot be used.</exception>
    public static async Task<AgentParts> MakeAsync(AgentContext agent, AgentRequests requests)
    {
        if ((StartRules.ProtocolMistake(agent.Config) ?? WatchDefinition.FindError(agent.Config)) is { } mistake)
        {
            throw new AgentFailedException(mistake);
        }

        DnsConfiguration? dns = DnsSettings.Prepare(agent.Config);
        ServerMetadata(agent)?.CheckAge();
        var gossip = new GossipPools(agent);
        ConsulServer? server = agent.Config.Server.Enabled ? await OpenServerAsync(agent, gossip).ConfigureAwait(false) : null;
        return new AgentParts(agent, gossip, server, dns, requests);
    }

    /// <inheritdoc cref="PartList.StartAsync"/>
    public Task StartAsync(CancellationToken cancellationToken) => _parts.StartAsync(cancellationToken);

    /// <summary>Hands a reloaded configuration to the parts. What is refused keeps the form that it had; all else is as the files have it now.</summary>
    /// <returns>The first refusal, or null.</returns>
    public string? Reload(RuntimeConfig config)
    {
        _local.Sync.Pause();
        try
        {
            _agent.Reconfigure(config);
            _cache.Reconfigure(CacheSettings.Of(config));
            Server?.Raft.ReconfigureSnapshots(ServerSettings.Raft(config.Raft, _agent.NodeId));
            string? refused = _local.Reload();
            _http?.Reload();
            _grpc?.Reload();
            _dns?.Reload();
            _watches.Reload();
            return refused;
        }
        finally
        {
            _local.Sync.Resume();
        }
    }

    /// <inheritdoc cref="PartList.StopAsync"/>
    public Task StopAsync() => _parts.StopAsync();

    private static IClusterApi WithProbes(IClusterApi reads, AgentContext agent, GossipPools gossip, ConsulServer? server)
    {
        if (server is not null)
        {
            return new LivenessGate(reads, server.Raft);
        }

        return agent.Restart.HasDnsReserve
            ? new OutageReadiness(reads, agent.Source.Node, () => gossip.Lan.Members, ConfirmAsync, agent.Time, agent.Logger)
            : reads;

        Task<bool> ConfirmAsync(IReadOnlyList<Member> servers) => gossip.Lan.ConfirmUnreachableAsync(servers, CancellationToken.None);
    }

    private static AgentReporter Reporter(AgentContext agent, IClusterApi cluster, ProxyReports proxies, RegistratorLink? registrator)
    {
        Job job = agent.Jobs.Job(JobKinds.Report);
        var sender = new ReportSender(
            cluster.InvokeAsync, agent.Source, () => agent.Tokens.Agent, job, agent.Time, Random.Shared.NextDouble);
        string kind = agent.Config.Server.Enabled ? PartReport.Server : PartReport.Agent;
        return new AgentReporter(agent.Source.Node, agent.NodeId, kind, agent.Jobs, proxies, sender, agent.Time)
        {
            Registrator = new() { ExpectsRegistrator = registrator is not null, HasSynced = () => registrator?.HasSynced == true },
        };
    }

    private static ServerMetadataFile? ServerMetadata(AgentContext agent) => agent.Config is { Server.Enabled: true, DevMode: false } config
        ? new ServerMetadataFile(config.Identity.DataDirectory, config.Server.RejoinAgeMax, agent.Time, agent.Logger)
        : null;

    private static async Task<ConsulServer> OpenServerAsync(AgentContext agent, GossipPools gossip)
    {
        try
        {
            var logger = agent.Logs.CreateLogger("agent.server.rpc-rate-limit");
            var limiter = new ServerRateLimiter(agent.Source, () => agent.Config, agent.Telemetry.Registry, agent.Time, logger);
            var options = ServerSettings.Of(agent) with { Throttle = limiter.Throttle };
            return await ConsulServer.OpenAsync(options, gossip.ForServer(), agent.Time, agent.Logs, agent.Telemetry.Registry)
                .ConfigureAwait(false);
        }
        catch (StorageException failure)
        {
            string reason = failure.InnerException is { } cause ? $"{failure.Operation} {failure.Path}: {OsError.TextOf(cause)}" : failure.Message;
            throw new AgentFailedException($"Failed to start Consul server: Failed to start Raft: {reason}", failure);
        }
        catch (RecoveryException failure)
        {
            throw new AgentFailedException($"Failed to start Consul server: Failed to start Raft: {failure.Message}", failure);
        }
    }
}
