using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Execution;

/// <summary>What one reconcile observed: the cluster's objects, and the plans' view of them.</summary>
public sealed record ClusterState
{
    /// <summary>With the stages that the pod templates have.</summary>
    public required ClusterLayout Layout { get; init; }

    public required DateTime Now { get; init; }

    public V1StatefulSet? Servers { get; init; }

    public V1DaemonSet? Agents { get; init; }

    public StoredRollout? StoredServerRollout { get; init; }

    public StoredRollout? StoredAgentRollout { get; init; }

    /// <summary>Null while the StatefulSet exists.</summary>
    public SavedTemplate? SavedServerTemplate { get; init; }

    /// <summary>The template that all servers are to get. During a rollout, the StatefulSet may have the proven one instead.</summary>
    public V1PodTemplateSpec? ServerTemplate => StoredServerRollout?.Next ?? Servers?.Spec.Template;

    /// <summary>Likewise for the agents.</summary>
    public V1PodTemplateSpec? AgentTemplate => StoredAgentRollout?.Next ?? Agents?.Spec.Template;

    public IReadOnlyList<V1Pod> ServerPods { get; init; } = [];

    /// <summary>Includes terminating pods, which are still members. See <see cref="AgentPodProjection"/> for their fields.</summary>
    public IReadOnlyList<V1Pod> AgentPods { get; init; } = [];

    public IReadOnlyList<V1PersistentVolumeClaim> Claims { get; init; } = [];

    /// <summary>Null: no leader was found.</summary>
    public ConsensusView? Consul { get; init; }

    /// <summary>The ACL token with which <see cref="Consul"/> was read. Empty without ACLs.</summary>
    public string Token { get; init; } = "";

    public Observed Observed { get; init; } = new();

    public AgentRollout AgentRollout { get; private init; } = AgentRollout.None;

    /// <summary>Only <see cref="ClusterController"/> reads these from the servers. Empty if they did not report them.</summary>
    public IReadOnlyList<ServerCapacity> Capacities { get; init; } = [];

    public ConsulCluster Cluster => Layout.Cluster;

    /// <summary>The servers' pods, except for the absent ones, which return as new pods.</summary>
    public IEnumerable<V1Pod> PresentServerPods => ServerPods.Where(pod => !IsAbsentServer(pod));

    /// <summary>The servers' pods that can be sent a request, the ready ones first.</summary>
    public IEnumerable<V1Pod> RunningServerPods =>
        ServerPods.Where(static pod => pod.Status is { Phase: "Running", PodIP.Length: > 0 }).OrderByDescending(ClusterReader.IsReady);

    /// <summary>True also for a datacenter that manages its own ACLs.</summary>
    public bool IsPrimaryJoined =>
        Layout.Primary is not { } primary
        || Cluster.Status?.Federation?.Datacenters?.Any(other => other.Name == primary && other.Servers > 0) == true;

    /// <summary>The address of a server that can write tokens, or null. A server without ACLs might be the leader.</summary>
    public string? AclServer =>
        PresentServerPods.All(static pod => ClusterTokens.ModeOf(pod.Metadata) != AccessMode.Off) && IsPrimaryJoined
            ? Consul?.Address
            : null;

    /// <summary>Whether other datacenters or HashiCorp's agents use the gossip key. This operator does not know their copies.</summary>
    public bool IsKeyShared => Cluster.Status?.Federation?.Datacenters is { Count: > 0 } || Cluster.Spec.Migration is not null;

    public V1PersistentVolumeClaim? ClaimOf(string server) => Claims.FirstOrDefault(claim => claim.Metadata.Name == "data-" + server);

    public ClusterState With(AgentRollout rollout) =>
        this with { AgentRollout = rollout, Observed = Observed with { AreAgentsRolling = rollout.HoldsOnlyServer } };

    /// <summary>Whether changes go on without this agent.</summary>
    public bool IsAbsent(V1Pod agent) => AgentRollout.IsAbsent(agent.Metadata.Name);

    /// <summary>Whether changes that cut a member off go on without this server. One that has outlived its kubelet still votes.</summary>
    public bool IsAbsent(ServerPod server) => server.IsLost && !IsAlive(server.Name);

    /// <summary>The pod that agents get while a change is unproven, if any. No stage may leave it behind.</summary>
    public IEnumerable<V1Pod> AgentFallback =>
        StoredAgentRollout is { Progress.Reach: not Reach.All, Proven: var proven } && AgentPods.Any(pod => !IsAbsent(pod))
            ? [new V1Pod { Metadata = proven.Metadata, Spec = proven.Spec }]
            : [];

    public StageMember<TStage>[] Members<TStage>(Func<V1Pod, TStage> stageOf, bool withAgents) =>
    [
        .. ServerPods.Select(pod => new StageMember<TStage>(stageOf(pod), ClusterReader.IsReady(pod), IsAbsentServer(pod))
        {
            IsLeader = Observed.Consensus?.Peers.Any(peer => peer.IsLeader && peer.Name == pod.Metadata.Name) == true,
        }),
        .. AgentPods.Where(_ => withAgents)
            .Select(pod => new StageMember<TStage>(stageOf(pod), ClusterReader.IsReady(pod), IsAbsent(pod))),
        .. AgentFallback.Where(_ => withAgents).Select(pod => new StageMember<TStage>(stageOf(pod), IsReady: true, IsAway: false)),
    ];

    private bool IsAbsentServer(V1Pod server) => Observed.Pods.Any(pod => pod.Name == server.Metadata.Name && IsAbsent(pod));

    private bool IsAlive(string server)
    {
        if (Observed.Consensus is { } consensus)
        {
            return consensus.LiveServers.Contains(server, StringComparer.Ordinal);
        }

        // Without a quorum, each server is asked for its log. Until then, the last status has what the last leader knew.
        if (Observed.LeaderlessFor >= ServerPlan.LeaderlessLimit && !Observed.IsDenied)
        {
            return Observed.Logs.Any(log => log.Name == server);
        }

        return Cluster.Status?.Members?.Any(member => member.Name == server && member.Healthy) == true;
    }
}
