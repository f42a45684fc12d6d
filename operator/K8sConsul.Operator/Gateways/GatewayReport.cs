using k8s.Models;
using K8sConsul.Entities;

namespace K8sConsul.Operator.Gateways;

/// <summary>The condition GatewaysReady. A cluster that never had a gateway does not have it. Pure.</summary>
internal sealed record GatewayReport(string Reason, string Message, bool IsReady = false)
{
    public const string Condition = "GatewaysReady";

    public static GatewayReport Off { get; } = new("Off", "spec.gateways has no gateway");

    public static GatewayReport Ready { get; } = new("GatewaysReady", "all gateways are ready", IsReady: true);

    public static GatewayReport WaitingForServers { get; } = new("WaitingForServers", "the servers are starting or being updated");

    /// <summary>Whether the cluster has gateways, or had some that are not cleaned up yet.</summary>
    public static bool Concerns(ConsulCluster cluster) =>
        cluster.Spec.Gateways?.All().Any() == true
        || cluster.Status?.Conditions?.Any(condition => condition.Type == Condition && condition.Reason != Off.Reason) == true;

    public static GatewayReport Of(GatewayObjects gateway, V1Deployment? deployment, V1Service? service)
    {
        int wanted = gateway.Spec.Replicas;
        V1DeploymentStatus? status = deployment?.Status;
        int available = status?.AvailableReplicas ?? 0;
        if (status is null || status.ObservedGeneration != deployment!.Generation() || available < wanted
            || (status.Replicas ?? 0) != (status.UpdatedReplicas ?? 0))
        {
            return new GatewayReport(
                "PodsNotReady",
                $"{available} of {wanted} pods of {gateway.Name} are available, and {status?.UpdatedReplicas ?? 0} are up to date; "
                + $"see kubectl describe pod -l {GatewayObjects.GatewayLabel}={gateway.Spec.Name}");
        }

        return gateway.Spec is MeshGatewaySpec { Service.Type: "LoadBalancer", WanAddress.Source: "Service" }
            && service?.Status?.LoadBalancer?.Ingress is null or []
                ? new GatewayReport("NoWanAddress", $"the load balancer of the Service {gateway.Name} has no address yet")
                : Ready;
    }
}
