using K8sConsul.Agent.Acl;
using K8sConsul.Agent.Audit;
using K8sConsul.Agent.Cluster;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Agent.Dns;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Lifecycle.Parts;
using K8sConsul.Agent.Lifecycle.Restarts;
using K8sConsul.Agent.Lifecycle.Settings;
using K8sConsul.Agent.Proxies;
using K8sConsul.Agent.Telemetry;
using K8sConsul.Api;
using K8sConsul.Outcomes;
using K8sConsul.Server;
using K8sConsul.Server.Consensus;
using K8sConsul.Storage;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>The parts of an agent in server mode: the server itself, its RPC port, and what it announces by gossip.</summary>
internal sealed class ServerAgentParts : IRoleParts
{
    private readonly AgentContext _agent;
    private readonly GossipPools _gossip;
    private readonly ClusterTag _clusterTag;

    /// <summary>Null if the configuration has no WAN pool.</summary>
    private readonly FloodJoin? _flood;

    private ServerAgentParts(AgentContext agent, GossipPools gossip, ConsulServer server, DnsConfiguration? dns, AgentRequests requests)
    {
        _agent = agent;
        _gossip = gossip;
        Server = server;
        _clusterTag = new ClusterTag(server.Raft.History, gossip, agent.Logger);
        _flood = gossip.Wan is { } wan ? new FloodJoin(agent, gossip.Lan, wan, gossip.Foreign) : null;
        var authorizers = new AgentAuthorizers(AclSettings.Of(agent), server, server.Api, agent.Source, agent.Tokens, agent.Time);
        Core = new CoreParts(agent, gossip, server.Api, authorizers);
        Dns = dns is null ? null : new DnsPort(agent, server, views: null, reserve: null, Core.Cache, dns);
        ProxyInputs = new ProxyInputSource(views: null, server.Api, agent.Time);
        Departure = new Departure(agent, gossip, server, Core.Local.Sync);
        HttpReads = new ReadinessGate(new LivenessGate(Reads, server.Raft), Task.CompletedTask, () => Departure.IsDraining);
        Control = new AgentControl(agent, gossip, server, client: null, Core.Local.Registry.State, Departure, requests);
        Joins = new ClusterJoin(agent, gossip, server, client: null, requests.End);
        ServerGauges.Register(agent.Telemetry.Registry, server, agent.Source.Datacenter);
        server.LeaderSeen += (_, _) => Core.Local.Sync.TriggerChanges();
    }

    public ConsulServer Server { get; }

    public string Kind => PartReport.Server;

    public CoreParts Core { get; }

    public ApiRouter Router => Server.Api.Router;

    public IClusterApi Reads => Core.Cached;

    public IClusterApi HttpReads { get; }

    public ProxyInputSource ProxyInputs { get; }

    public DnsPort? Dns { get; }

    public Departure Departure { get; }

    public AgentControl Control { get; }

    public ClusterJoin Joins { get; }

    public GossipListeners Listeners => new() { ServerJoined = () => _flood?.ServerJoined(), MemberReaped = Server.NoteForgotten };

    /// <summary>Opens the log, on which all else of a server is built, and makes the parts.</summary>
    /// <param name="dns">Null where no DNS port is wanted.</param>
    /// <exception cref="AgentFailedException">The log cannot be used, or the server has been away for too long.</exception>
    public static async Task<ServerAgentParts> OpenAsync(
        AgentContext agent, GossipPools gossip, DnsConfiguration? dns, AgentRequests requests)
    {
        Metadata(agent)?.CheckAge();
        return new ServerAgentParts(agent, gossip, await OpenServerAsync(agent, gossip).ConfigureAwait(false), dns, requests);
    }

    public IAgentPart Rpc(ApiRouter agentRoutes, AuditLog? audit) => new RpcPort(Server, agentRoutes, audit);

    public IEnumerable<IAgentPart?> Membership() =>
    [
        new Consensus(Server),
        _agent.FiniteLoop("cluster tag", _clusterTag.RunAsync),
        _agent.Config.Server.Migration.IsEnabled
            ? _agent.Loop("relay sync pause", new RelaySyncPause(Server.Location, Core.Local.Sync).FollowAsync)
            : null,
        Metadata(_agent) is { } metadata ? _agent.FiniteLoop("server metadata", metadata.RunAsync) : null,
    ];

    public IEnumerable<IAgentPart?> Data() => [];

    public IEnumerable<IAgentPart?> Background() =>
    [
        _agent.FiniteLoop("cluster search", new ClusterSearch(_agent, _gossip, Server.Founder).RunAsync),
        _agent.Loop("registration tag", new RegistrationTag(Core.Local.Registry, _gossip.Lan, _agent.Time, _agent.Logger).RunAsync),
        _flood is null ? null : _agent.Loop("flood joins", _flood.RunAsync),
    ];

    public LocalObserver Observer(ApiRouter routes, Func<Assessment> ownFindings) =>
        new(_agent.Source, routes, Server.Api, Server, () => _gossip.Lan.Members, _agent.Time) { OwnFindings = ownFindings };

    public void Reload() => Server.Raft.ReconfigureSnapshots(ServerSettings.Raft(_agent.Config.Raft, _agent.NodeId));

    private static ServerMetadataFile? Metadata(AgentContext agent) => ServerMetadataFile.Of(agent.Config, agent.Time, agent.Logger);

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
            string reason = failure.InnerException is { } cause
                ? $"{failure.Operation} {failure.Path}: {OsError.TextOf(cause)}"
                : failure.Message;
            throw new AgentFailedException($"Failed to start Consul server: Failed to start Raft: {reason}", failure);
        }
        catch (RecoveryException failure)
        {
            throw new AgentFailedException($"Failed to start Consul server: Failed to start Raft: {failure.Message}", failure);
        }
    }
}
