using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Execution;

/// <summary>Turns the spec and the pods' stages into the inputs of <see cref="ClusterPlan"/>. Pure.</summary>
internal static class PlanInputs
{
    public static Wanted WantedOf(ConsulCluster cluster)
    {
        ConsulClusterSpec spec = cluster.Spec;
        return new Wanted
        {
            Replicas = spec.Servers.Replicas,
            IsHibernated = spec.Hibernated == true,
            UpdatePartition = spec.Servers.UpdatePartition,
            CanaryPeriod = TimeSpan.FromSeconds((spec.Rollout ?? new RolloutSpec()).CanarySeconds),
            RetriesRollout = cluster.Metadata.Annotation(ServerRollout.RetryAnnotation) is not null,
            VolumeSize = spec.Servers.Storage.Size.ToInt64(),
            StorageClass = spec.Servers.Storage.StorageClassName is { Length: > 0 } name ? name : null,
            DeletesVolumes = spec.Servers.Storage.Retention == "Delete",
            RecoversQuorum = cluster.Metadata.Annotation(Recovery.ConsentAnnotation) is { } consent && consent == cluster.Metadata.Uid,
            Replacement = cluster.Metadata.Annotation(ReplacementPlan.RequestAnnotation),
            Stages = new Stages(
                spec.Acl.Enabled ? AccessStage.On : AccessStage.Off, ClusterCertificates.Wanted(spec.Tls), PodGossip.Wanted(cluster).Stage),
        };
    }

    public static ObservedStages StagesOf(ClusterState state) => new()
    {
        Present = new Stages(state.Layout.Access, state.Layout.Tls, state.Layout.Gossip.Stage),
        IsAccessComplete = HaveAccessStage(state) && state.IsPrimaryJoined,
        TlsMembers = state.Members(
            static pod => ClusterCertificates.StageOf(pod.Metadata), withAgents: state.Cluster.Spec.Agents.Join is null or []),
        GossipMembers = state.Members(static pod => PodGossip.Of(pod.Spec).Stage, withAgents: true),
        IsKeyShared = state.IsKeyShared,
    };

    private static bool HaveAccessStage(ClusterState state)
    {
        static bool Has(V1Pod pod, AccessMode mode) => ClusterReader.IsReady(pod) && ClusterTokens.ModeOf(pod.Metadata) == mode;
        return state.PresentServerPods.All(pod => Has(pod, AccessPlan.OfServers(state.Layout.Access)))
            && state.AgentPods.All(pod => state.IsAbsent(pod) || Has(pod, AccessPlan.OfAgents(state.Layout.Access)))
            && state.AgentFallback.All(pod => ClusterTokens.ModeOf(pod.Metadata) == AccessPlan.OfAgents(state.Layout.Access));
    }
}
