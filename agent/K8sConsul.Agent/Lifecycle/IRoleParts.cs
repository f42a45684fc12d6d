using K8sConsul.Agent.Audit;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Lifecycle.Parts;
using K8sConsul.Agent.Proxies;
using K8sConsul.Api;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>The parts in which a client and a server differ. <see cref="AgentParts"/> adds those that they share.</summary>
internal interface IRoleParts
{
    /// <inheritdoc cref="PartReport.Kind"/>
    string Kind { get; }

    CoreParts Core { get; }

    /// <summary>The routes of the cluster's API.</summary>
    ApiRouter Router { get; }

    /// <summary>The cluster's API behind the views and the cache that this agent uses.</summary>
    IClusterApi Reads { get; }

    /// <summary><see cref="Reads"/> for the HTTP port, which also answers the probes of readiness and liveness.</summary>
    IClusterApi HttpReads { get; }

    ProxyInputSource ProxyInputs { get; }

    /// <summary>Null if the configuration has no DNS port.</summary>
    DnsPort? Dns { get; }

    Departure Departure { get; }

    AgentControl Control { get; }

    ClusterJoin Joins { get; }

    GossipListeners Listeners { get; }

    /// <summary>Creates the part through which this agent calls servers, or is called. It starts before gossip.</summary>
    /// <param name="agentRoutes">The agent's own routes that other agents call.</param>
    IAgentPart Rpc(ApiRouter agentRoutes, AuditLog? audit);

    /// <summary>Creates the parts that start after gossip, and before the first sync.</summary>
    IEnumerable<IAgentPart?> Membership();

    /// <summary>Creates the parts that keep data for the ports. They start before these.</summary>
    IEnumerable<IAgentPart?> Data();

    /// <summary>Creates the parts that start last, just before the joins.</summary>
    IEnumerable<IAgentPart?> Background();

    LocalObserver Observer(ApiRouter routes, Func<Assessment> ownFindings);

    /// <summary>Applies the configuration in force, after a reload.</summary>
    void Reload();
}
