using K8sConsul.Agent.Acl;
using K8sConsul.Agent.Api;
using K8sConsul.Agent.Audit;
using K8sConsul.Agent.Certificates;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Events;
using K8sConsul.Agent.Lifecycle.Parts;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Lifecycle.Restarts;
using K8sConsul.Agent.Lifecycle.Settings;
using K8sConsul.Agent.Proxies;
using K8sConsul.Agent.RemoteJobs;
using K8sConsul.Agent.Reporting;
using K8sConsul.Agent.Telemetry;
using K8sConsul.Agent.Watches;
using K8sConsul.Api;
using K8sConsul.Metrics;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>What an agent consists of. The constructor adds the common parts to those of its role, and lists all in their order.</summary>
internal sealed class AgentParts
{
    private readonly AgentContext _agent;
    private readonly LocalServices _local;
    private readonly HttpPort? _http;
    private readonly PeeringPort? _peering;
    private readonly GrpcPorts? _grpc;
    private readonly ConfiguredWatches _watches;
    private readonly PartList _parts;

    private AgentParts(AgentContext agent, GossipPools gossip, IRoleParts role)
    {
        RuntimeConfig config = agent.Config;
        Func<RuntimeConfig> currentConfig = () => agent.Config; // For the parts that follow a reload.
        MetricsRegistry metrics = agent.Telemetry.Registry;
        IClusterApi cluster = role.Core.Cluster;
        AgentAuthorizers authorizers = role.Core.Authorizers;
        _agent = agent;
        Role = role;
        _local = role.Core.Local;
        var jobs = new JobRunner(cluster, agent.Source, currentConfig, agent.Tokens, agent.Time, agent.Logger);
        var events = new UserEvents(agent.Source.Node, () => _local.Registry.State.Current, jobs.Receive, agent.Logger);
        var audit = AuditLog.Create(config.Audit, agent.Output, authorizers, agent.Jobs, agent.Time, agent.Logger);
        if (audit is not null)
        {
            metrics.Gauge("audit.lost_events", () => audit.LostEvents);
        }

        var certificates = new MeshCertificates(
            cluster, agent.Source, currentConfig, metrics, agent.Jobs, agent.Loops, agent.Time, agent.Logger);
        RegistratorLink? registrator = agent.Restart.HasRegistrator ? new RegistratorLink(agent, gossip.Lan, cluster, _local.Sync) : null;
        ApiRoute[] ofPools =
        [
            .. new KeyringEndpoints(role.Control, cluster).Routes(),
            .. new EventEndpoints(role.Control, cluster, events, agent.Time).Routes(),
        ];
        var meshGateways = new MeshGatewayFeed(cluster, agent.Time);
        var proxyReports = new ProxyReports(() => _local.Registry.State.Current, agent.Time);
        AgentReporter reporter = Reporter(agent, role, proxyReports, registrator);
        ApiRoute[] ofReports = [reporter.Route(), new RegistratorReportEndpoint(reporter.Registrator).Route()];
        var feeds = new ServiceConfigEndpoints(currentConfig, _local.Registry, role.ProxyInputs, certificates, meshGateways, agent.Time);
        ApiRoute[] ofMesh =
        [
            .. certificates.Routes(),
            .. feeds.Routes(),
            .. new ProxyHealthEndpoint(currentConfig, role.Reads, agent.Memory, agent.Time).Routes(),
            .. new AuthorizeEndpoint(currentConfig, role.ProxyInputs).Routes(),
            new ProxyReportEndpoint(proxyReports, _local.ProxyReadiness).Route(),
        ];
        var status = new AgentStatusEndpoint(agent.Source, agent.Tls, () => role.Joins.LanError, _local.Sync, gossip.Lan)
        {
            IsOnKubernetes = RestartCheck.IsMountedByKubelet(agent.Sources),
        };
        _http = config.Addresses.Http.Count + config.Addresses.Https.Count == 0 ? null : new HttpPort(
            agent,
            role.Control,
            _local,
            [.. ofPools, .. ofMesh, .. registrator?.Routes() ?? [], status.Route(), .. ofReports],
            role.Dns,
            role.HttpReads,
            role.Router.Routes,
            authorizers,
            audit);
        _peering = config.Addresses.Peering is [] ? null : new PeeringPort(agent, cluster, role.Router.Routes, authorizers, audit);
        _grpc = config.Addresses is { Grpc: [], GrpcTls: [], GrpcTlsMistake: null }
            ? null
            : new GrpcPorts(
                agent, new ApiRouter(new GrpcPortRoutes(cluster, feeds.HasProxyForAsync).Select(ofMesh)), cluster, authorizers, audit);
        Reloads = new ReloadCheck(() => gossip.Lan.InstalledKeys, agent.Sources);
        Reloads.ReportTo(agent.Jobs);
        _watches = new ConfiguredWatches(currentConfig, agent.Jobs, agent.Loops, agent.Time, agent.Logger);

        _parts = new PartList(
            [
                agent.Telemetry,
                new TracePart(agent.Source.Node),
                audit, // It stops after all ports.
                role.Rpc(new ApiRouter(ofPools), audit), // Gossip tells the others where a server's port is.
                gossip,
                .. role.Membership(),
                registrator is null ? null : agent.FiniteLoop("registrator", registrator.HoldSyncAsync), // Before the first sync.
                _local,
                role.Core.Cache,
                .. role.Data(),
                certificates,
                role.Dns,
                _http,
                _peering,
                _grpc, // After all other listeners, which keep a port that both ask for.
                jobs,
                .. new GossipEvents(gossip, _local.Sync, events, role.Listeners, agent.Logger).Loops().Select(agent.Loop),
                agent.FiniteLoop("coordinates", new CoordinateSender(agent, gossip.Lan, cluster).RunAsync),
                agent.Loop("reports", reporter.RunAsync),
                SelfChecks.Tokens(agent, authorizers, role.Dns),
                SelfChecks.Restart(agent),
                SelfChecks.Ports(agent),
                SelfChecks.Duplicates(agent, gossip.Duplicates),
                SelfChecks.Metrics(agent, role.Observer(new ApiRouter([status.Route()]), reporter.Assess)),
                _watches,
                .. role.Background(),
                agent.FiniteLoop("joins", role.Joins.RunAsync),
                role.Departure,
            ],
            agent.Logger);
    }

    public IRoleParts Role { get; }

    public ReloadCheck Reloads { get; }

    /// <summary>Makes the parts, and opens a server's log for that. Nothing runs yet.</summary>
    /// <exception cref="AgentFailedException">The log cannot be used.</exception>
    public static async Task<AgentParts> MakeAsync(AgentContext agent, AgentRequests requests)
    {
        var gossip = new GossipPools(agent);
        IRoleParts role = agent.Config.Server.Enabled
            ? await ServerAgentParts.OpenAsync(agent, gossip, agent.Dns, requests).ConfigureAwait(false)
            : new ClientAgentParts(agent, gossip, agent.Dns, requests);
        return new AgentParts(agent, gossip, role);
    }

    /// <inheritdoc cref="PartList.StartAsync"/>
    public Task StartAsync(CancellationToken cancellationToken) => _parts.StartAsync(cancellationToken);

    /// <summary>Hands a reloaded configuration to the parts. What is refused keeps the form that it had; all else is as the files have it now.</summary>
    /// <returns>The first refusal, or null.</returns>
    public string? Reload(PreparedSettings settings)
    {
        RuntimeConfig config = settings.Config;
        _local.Sync.Pause();
        try
        {
            _agent.Reconfigure(config);
            Role.Core.Cache.Reconfigure(CacheSettings.Of(config));
            Role.Reload();
            string? refused = _local.Reload();
            _http?.Reload();
            _peering?.Reload();
            _grpc?.Reload();
            Role.Dns?.Reload(settings.Dns!);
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

    private static AgentReporter Reporter(AgentContext agent, IRoleParts role, ProxyReports proxies, RegistratorLink? registrator)
    {
        Job job = agent.Jobs.Job(JobKinds.Report);
        var sender = new ReportSender(
            role.Core.Cluster.InvokeAsync, agent.Source, () => agent.Tokens.Agent, job, agent.Time, Random.Shared.NextDouble);
        return new AgentReporter(agent.Source.Node, agent.NodeId, role.Kind, agent.Jobs, proxies, sender, agent.Time)
        {
            Registrator = new() { ExpectsRegistrator = registrator is not null, HasSynced = () => registrator?.HasSynced == true },
        };
    }
}
