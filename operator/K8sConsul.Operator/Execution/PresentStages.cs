using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Execution;

/// <summary>Finds the stages of ACLs, TLS and gossip encryption that a cluster has. No lost object lowers one.</summary>
/// <remarks>
/// The servers' wanted template is the record. Without it, the highest stage in the status, the pods and the DaemonSet counts. Without any
/// of those, the spec does.
/// </remarks>
internal static class PresentStages
{
    public static ClusterLayout Of(ClusterState state)
    {
        ClusterLayout layout = state.Layout;
        ConsulClusterStatus? status = state.Servers is null ? state.Cluster.Status : null;

        // A pod terminates for as long as its node is lost, and may have a stage of TLS that the others left long ago.
        IEnumerable<V1Pod> pods = state.ServerPods.Where(pod => pod.Metadata.DeletionTimestamp is null || status?.Tls?.Stage is null);
        V1PodTemplateSpec[] servers = state.ServerTemplate is { } template
            ? [template]
            : [.. pods.Select(pod => new V1PodTemplateSpec { Metadata = pod.Metadata, Spec = pod.Spec })];
        V1PodTemplateSpec[] all = state is { Servers: null, AgentTemplate: { } agents } ? [.. servers, agents] : servers;

        PodGossip? gossip = all.Select(pod => PodGossip.Of(pod.Spec)).MaxBy(pod => pod.Stage);
        GossipStage gossipStage = Highest(status?.GossipStage, gossip is null ? [] : [gossip.Stage], layout.Gossip.Stage);
        IEnumerable<TlsStage> tls = all.Select(pod => ClusterCertificates.StageOf(pod.Metadata));
        return layout with
        {
            Access = AclStageOf(state, servers),
            Tls = Highest(status?.Tls?.Stage, tls, ClusterCertificates.Wanted(state.Cluster.Spec.Tls)),
            Gossip = (gossip is { Stage: not GossipStage.Off } ? gossip : layout.Gossip) with { Stage = gossipStage },
            Mesh = state.AgentTemplate?.Metadata.Annotation(MeshObjects.IdentitiesAnnotation) is { } mesh
                ? MeshIdentities.Parse(mesh)
                : null,
            JoinAddress = state.ServerTemplate is null
                ? status?.Machines?.Address
                : state.ServerTemplate.Metadata.Annotation(MachineObjects.AddressAnnotation),
            IsHttpClosed = all.Any(pod => PodParts.AgentOf(pod.Spec).Ports?.Any(port => port.Name == "http") == false),
        };
    }

    /// <summary>ACLs are never turned off, so the status counts even against the template.</summary>
    private static AccessStage AclStageOf(ClusterState state, V1PodTemplateSpec[] servers)
    {
        ConsulClusterStatus? status = state.Cluster.Status;

        // A DaemonSet that was deleted must not count as one whose agents have their tokens.
        AccessMode? absent = state.Cluster.Spec.Agents.Enabled ? AccessMode.Off : null;
        AccessMode? agents = state.AgentTemplate is null ? absent : ClusterTokens.ModeOf(state.AgentTemplate.Metadata);
        bool hadAcls = state.Cluster.Spec.Acl.Enabled || status?.AccessControl == true || agents == AccessMode.On;
        return Highest(
            status?.AclStage,
            servers.Select(pod => AccessPlan.StageOf(ClusterTokens.ModeOf(pod.Metadata), agents)),
            hadAcls ? AccessStage.On : AccessStage.Off);
    }

    private static TStage Highest<TStage>(string? recorded, IEnumerable<TStage> seen, TStage otherwise)
        where TStage : struct, Enum =>
        (Enum.TryParse(recorded, out TStage stage) ? seen.Append(stage) : seen).DefaultIfEmpty(otherwise).Max();
}
