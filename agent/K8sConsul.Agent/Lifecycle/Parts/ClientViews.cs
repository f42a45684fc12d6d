using K8sConsul.Agent.Cluster;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Views;
using K8sConsul.Api;
using K8sConsul.Outcomes;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>Sets up the views of a client agent from its configuration.</summary>
internal sealed class ClientViews
{
    private readonly AgentContext _agent;

    private ClientViews(AgentContext agent, RpcClusterApi client)
    {
        _agent = agent;
        AclConfig acl = agent.Config.Acl;
        TimeSpan aclTimeout = acl.DownPolicy == "deny" ? acl.TokenTtl : TimeSpan.MaxValue;
        var options = new ViewOptions
        {
            SizeBytesMax = () => agent.Memory.Shares.ViewBytesMax,
            AclTimeout = aclTimeout,
            MaySubscribe = client.TryStartCall,
            OnRefused = () => agent.Memory.Subscriptions.OnRefused?.Invoke(),
        };
        Store = new ViewStore(options, agent.Time);
        agent.Telemetry.Registry.Gauge("client.views", () => Store.Count);
        var stream = new ViewStream(
            Store,
            () => agent.Tls.AwaitsCertificate ? [] : client.Servers(),
            server => new Subscriber.SubscriberClient(client.Channel(server)),
            agent.Time,
            Random.Shared,
            agent.Logs.CreateLogger("agent.views"))
        {
            NameOf = client.NameOf,
            Job = agent.Jobs.Job(JobKinds.Views),
        };
        Part = agent.Loop("views", stream.RunAsync);
    }

    public ViewStore Store { get; }

    public IAgentPart Part { get; }

    /// <returns>Null with <c>use_streaming_backend = false</c>.</returns>
    public static ClientViews? Create(AgentContext agent, RpcClusterApi client) =>
        agent.Config.UseStreamingBackend ? new ClientViews(agent, client) : null;

    /// <summary>The cluster API with health reads served from the views.</summary>
    public IClusterApi InFrontOf(IClusterApi cluster) => new HealthViewApi(
        Store,
        cluster,
        _agent.Config.Http.UseCache,
        () => new ReadLimits(_agent.Config.Queries.DefaultQueryTime, _agent.Config.Queries.MaxQueryTime),
        _agent.Time,
        AgentContext.Stagger);
}
