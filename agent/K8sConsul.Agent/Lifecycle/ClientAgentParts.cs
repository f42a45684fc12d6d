using K8sConsul.Agent.Acl;
using K8sConsul.Agent.Audit;
using K8sConsul.Agent.Cluster;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Agent.Dns;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Lifecycle.Parts;
using K8sConsul.Agent.Lifecycle.Restarts;
using K8sConsul.Agent.Lifecycle.Settings;
using K8sConsul.Agent.Proxies;
using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>The parts of a client agent: its choice of a cluster, its RPC requests to the servers, and its views.</summary>
internal sealed class ClientAgentParts : IRoleParts
{
    private readonly AgentContext _agent;
    private readonly GossipPools _gossip;
    private readonly ClusterMemoryFiles _clusterFiles;
    private readonly ClientCluster _chosen;
    private readonly RpcClusterApi _client;
    private readonly ClusterMoves _moves;
    private readonly SilentServerWatch _silent;
    private readonly IAgentPart?[] _data;

    /// <param name="dns">Null where no DNS port is wanted.</param>
    public ClientAgentParts(AgentContext agent, GossipPools gossip, DnsConfiguration? dns, AgentRequests requests)
    {
        _agent = agent;
        _gossip = gossip;
        _clusterFiles = new ClusterMemoryFiles(agent.Config.Identity.DataDirectory, agent.Logger);
        _chosen = new ClientCluster(_clusterFiles.Load(), agent.Source.Datacenter, () => gossip.Lan.Members, gossip.Foreign);
        agent.Jobs.Probe(JobKinds.OwnCluster, _chosen.FindError);
        _client = new RpcClusterApi(
            agent.Source,
            () => agent.Config,
            agent.Tls,
            gossip.Lan,
            _chosen,
            ServerSettings.Routes(agent),
            agent.Memory,
            agent.Telemetry.Registry,
            agent.Time)
        {
            Job = agent.Jobs.Job(JobKinds.Rpc),
            JoinError = () => Joins!.LanError,
            Loops = agent.Loops,
        };
        var authorizers = new AgentAuthorizers(AclSettings.Of(agent), server: null, _client, agent.Source, agent.Tokens, agent.Time);
        Core = new CoreParts(agent, gossip, _client, authorizers);
        _moves = new ClusterMoves(_client, Core.Cache, authorizers, Core.Local.Sync);
        _silent = new SilentServerWatch(_client, gossip.Lan, agent.Logger);

        ClientViews? views = ClientViews.Create(agent, _client);
        ReserveKeeper? reserve = ReserveKeeper.Create(agent, dns is null ? null : views?.Store, Core.Local.Sync.FirstFullSync);
        _data = [views?.Part, reserve is null ? null : agent.Loop("DNS reserve", reserve.RunAsync)];
        Dns = dns is null ? null : new DnsPort(agent, server: null, views?.Store, reserve?.Reserve, Core.Cache, dns);
        Reads = views?.InFrontOf(Core.Cached) ?? Core.Cached;
        ProxyInputs = new ProxyInputSource(views?.Store, _client, agent.Time);

        Departure = new Departure(agent, gossip, server: null, Core.Local.Sync);
        HttpReads = new ReadinessGate(WithOutageReadiness(Reads), Core.Local.Sync.FirstFullSync, () => Departure.IsDraining);
        Control = new AgentControl(agent, gossip, server: null, _client, Core.Local.Registry.State, Departure, requests);
        Joins = new ClusterJoin(agent, gossip, server: null, _chosen, requests.End);
    }

    public string Kind => PartReport.Agent;

    public CoreParts Core { get; }

    public ApiRouter Router => _client.Router;

    public IClusterApi Reads { get; }

    public IClusterApi HttpReads { get; }

    public ProxyInputSource ProxyInputs { get; }

    public DnsPort? Dns { get; }

    public Departure Departure { get; }

    public AgentControl Control { get; }

    public ClusterJoin Joins { get; }

    public GossipListeners Listeners => new() { MemberFailed = _silent.NoteFailed, LeaderElected = _silent.NoteLeader };

    public IAgentPart Rpc(ApiRouter agentRoutes, AuditLog? audit) => _client;

    public IEnumerable<IAgentPart?> Membership() => [];

    public IEnumerable<IAgentPart?> Data()
    {
        var watch = new ClientClusterWatch(
            _chosen, _clusterFiles, _gossip.Lan.NextMembersAsync, _client.HasLeaderAsync, _moves.MoveAsync, _agent.Time, _agent.Logger);
        return [.. watch.Loops().Select(_agent.Loop), .. _data];
    }

    public IEnumerable<IAgentPart?> Background() =>
    [
        _agent.Loop("silent servers", _silent.RunAsync),
        _agent.Config.Tls.AutoEncrypt.Tls ? _agent.Loop("certificate", Renewal().RunAsync) : null,
        SelfChecks.DataDirectory(_agent),
    ];

    public LocalObserver Observer(ApiRouter routes, Func<Assessment> ownFindings) =>
        new(_agent.Source, routes, _client, server: null, () => _gossip.Lan.Members, _agent.Time) { OwnFindings = ownFindings };

    public void Reload()
    {
        // A client's own parts read the configuration each time they need it.
    }

    private CertificateRenewal Renewal() => new(_agent, _client.Servers, Core.Local.Sync.ServerJoined)
    {
        Candidates = () => [.. _chosen.Current.Candidates.Select(static candidate => candidate.RpcAddress.ToString())],
        NextChanges = () => [_moves.Next, _chosen.NextCandidate],
    };

    private IClusterApi WithOutageReadiness(IClusterApi reads)
    {
        return _agent.Restart.HasDnsReserve
            ? new OutageReadiness(reads, _agent.Source.Node, () => _gossip.Lan.Members, ConfirmAsync, _agent.Time, _agent.Logger)
            : reads;

        Task<bool> ConfirmAsync(IReadOnlyList<Member> servers) => _gossip.Lan.ConfirmUnreachableAsync(servers, CancellationToken.None);
    }
}
