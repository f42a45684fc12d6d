using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.ConfigEntries;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>The mesh that a Gateway's pods join. They join whatever the routes are, so that a new route restarts no pod.</summary>
/// <param name="Service">The identity of the pods' service account, which follows the same rules as that of any other pod.</param>
/// <param name="AgentIp">The cluster IP of the Service that leads to a node's agent.</param>
internal sealed record GatewayMesh(ClusterLayout Layout, MeshIdentities Identities, string Service, string? AgentIp)
{
    /// <param name="whyNone">Why the result is null.</param>
    public static GatewayMesh? Of(KubeGateway gateway, GatewayApiInput input, out string whyNone)
    {
        string own = gateway.Namespace();
        ConsulCluster[] candidates =
        [
            .. input.Clusters.Where(cluster => ResourceRules.HasMesh(cluster) && cluster.Spec.Mesh!.Covers(own))
                .Where(cluster => ResourceRules.FitsAnnotation(cluster, gateway.Metadata)),
        ];
        if (candidates is not [var only])
        {
            whyNone = candidates is []
                ? $"no ConsulCluster has spec.mesh.enabled for the namespace {own}"
                : $"several meshes include the namespace {own}: set the Gateway's annotation {ResourceRules.ClusterAnnotation}";
            return null;
        }

        var identities = MeshIdentities.Of(only);
        string account = GatewayParts.NameOf(gateway.Name());
        string service = identities.NameOf(own, account);
        if (identities.WhyDenied(own, account, service) is { } denial)
        {
            whyNone = denial;
            return null;
        }

        // A pod cannot start before the mesh has published its CA. A gateway that has joined stays, or an outage would restart its pods.
        V1Deployment? running = input.Deployments.GetValueOrDefault(new ObjectKey(own, account));
        bool hasJoined = running?.Spec?.Template.Metadata?.Annotation(MeshAnnotations.Cluster) == identities.Cluster;
        if (!hasJoined && only.Status?.Conditions?.Any(condition => condition is { Type: "MeshReady", Status: "True" }) != true)
        {
            whyNone = $"the ConsulCluster {identities.Cluster} is not MeshReady";
            return null;
        }

        whyNone = "";
        var layout = new ClusterLayout(only, only.Name()) { Platform = input.Platform };
        V1Service? agent = input.Services.GetValueOrDefault(new ObjectKey(layout.Namespace, MeshObjects.LocalAgentName(layout)));
        return new GatewayMesh(layout, identities, service, agent?.Spec.ClusterIP);
    }
}
