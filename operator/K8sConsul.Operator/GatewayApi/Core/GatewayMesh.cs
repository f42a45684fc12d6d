using System.Text.Json;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>The mesh that a Gateway's pods join. They join whatever the routes are, so that a new route restarts no pod.</summary>
/// <param name="Layout">Null if no new pod could join the mesh. The gateway then keeps the pods that it has.</param>
/// <param name="Service">The identity of the pods' service account, which follows the same rules as that of any other pod.</param>
/// <param name="AgentIp">The cluster IP of the Service that leads to a node's agent.</param>
internal sealed record GatewayMesh(ClusterLayout? Layout, MeshIdentities Identities, string Service, string? AgentIp)
{
    /// <summary>The Gateway's condition whose message is <see cref="Summary"/>.</summary>
    public const string Condition = "k8sconsul.io/MeshIdentity";

    /// <summary>On the Deployment. It tells a cluster from its successor of the same name.</summary>
    private const string UidAnnotation = "k8sconsul.io/mesh-cluster-uid";

    /// <summary>That of the ConsulCluster.</summary>
    public string Namespace => Identities.Cluster.Split('/')[0];

    public string Summary => $"{SummaryPrefix(Identities.Cluster)}intentions must name this gateway as {Service}"
        + (Layout is null ? ". That mesh takes no new pods, so changes to the gateway's Deployment wait" : "");

    /// <param name="whyNone">Why the result is null.</param>
    public static GatewayMesh? Of(KubeGateway gateway, GatewayApiInput input, out string whyNone)
    {
        string own = gateway.Namespace();
        V1Deployment? running = input.Deployments.GetValueOrDefault(new ObjectKey(own, GatewayParts.NameOf(gateway.Name())));
        string? joined = running?.Spec?.Template.Metadata?.Annotation(MeshAnnotations.Cluster);
        whyNone = "";
        if (joined is not null && Retained(gateway, running!, joined, input) is { } retained)
        {
            return retained;
        }

        MeshChoice choice = Choose(gateway, joined, input);
        if (choice.Clusters is not [var only])
        {
            whyNone = choice.Clusters is []
                ? choice.WhyHeld ?? $"no ConsulCluster has spec.mesh.enabled for the namespace {own}"
                : $"several meshes include the namespace {own}: set the Gateway's annotation {MeshAnnotations.Cluster}";
            return null;
        }

        // A pod cannot start before the mesh has published its CA. A gateway that has joined stays, or an outage would restart its pods.
        var identities = MeshIdentities.Of(only);
        bool mayJoin = identities.Cluster == joined || IsReady(only);
        string? notReady = mayJoin ? null : $"the ConsulCluster {identities.Cluster} is not MeshReady";
        if ((WhyDenied(gateway, identities) ?? notReady) is { } reason)
        {
            whyNone = reason;
            return null;
        }

        var layout = new ClusterLayout(only, only.Name()) { Platform = input.Platform };
        V1Service? agent = input.Services.GetValueOrDefault(new ObjectKey(layout.Namespace, MeshObjects.LocalAgentName(layout)));
        return new GatewayMesh(layout, identities, ServiceOf(gateway, identities), agent?.Spec.ClusterIP);
    }

    /// <summary>Adds what the gateway needs to outlast its ConsulCluster. It is not in the pod template, so it restarts no pod.</summary>
    public void RecordIn(V1Deployment deployment)
    {
        deployment.SetAnnotation(MeshObjects.IdentitiesAnnotation, Identities.ToJson());
        deployment.SetAnnotation(UidAnnotation, Layout?.Cluster.Uid() ?? "");
    }

    /// <summary>Like a running pod, a running gateway does not follow its namespace into another mesh.</summary>
    private static MeshChoice Choose(KubeGateway gateway, string? joined, GatewayApiInput input)
    {
        ConsulCluster[] covering = MeshChoice.Covering(gateway.Namespace(), input.Clusters);
        return Array.Find(covering, it => MeshChoice.NameOf(it) == joined) is { } kept && MeshChoice.Allows(gateway.Metadata, joined!)
            ? new MeshChoice([kept])
            : MeshChoice.Of(gateway.Metadata, covering, input.Claims);
    }

    private static string SummaryPrefix(string cluster) => $"in the mesh of {cluster}, ";

    /// <summary>Tenants can edit the Deployment, but not the status. A mesh's namespace decides what the gateway may read.</summary>
    private static bool WasReportedIn(KubeGateway gateway, string cluster) => gateway.Status?.Conditions?.Any(
        it => it.Type == Condition && it.Message?.StartsWith(SummaryPrefix(cluster), StringComparison.Ordinal) == true) == true;

    private static bool IsReady(ConsulCluster cluster) =>
        cluster.Status?.Conditions?.Any(condition => condition is { Type: "MeshReady", Status: "True" }) == true;

    private static string ServiceOf(KubeGateway gateway, MeshIdentities identities) =>
        identities.NameOf(gateway.Namespace(), GatewayParts.NameOf(gateway.Name()));

    private static string? WhyDenied(KubeGateway gateway, MeshIdentities identities) =>
        identities.WhyDenied(gateway.Namespace(), GatewayParts.NameOf(gateway.Name()), ServiceOf(gateway, identities));

    /// <summary>
    /// Sidecars keep serving after their cluster is deleted or its mesh is turned off, and take no calls from outside of that mesh. So the
    /// gateway stays until the last of them is gone, or until a new cluster of the same name is ready.
    /// </summary>
    private static GatewayMesh? Retained(KubeGateway gateway, V1Deployment running, string joined, GatewayApiInput input)
    {
        ConsulCluster? present = input.Clusters.FirstOrDefault(it => MeshChoice.HasMesh(it) && MeshChoice.NameOf(it) == joined);
        if (present is not null && (IsReady(present) || running.Metadata.Annotation(UidAnnotation) == (present.Uid() ?? "")))
        {
            return null;
        }

        if (RecordedIn(running) is not { } identities || identities.Cluster != joined || !WasReportedIn(gateway, joined)
            || !MeshChoice.Allows(gateway.Metadata, joined) || WhyDenied(gateway, identities) is not null)
        {
            return null;
        }

        bool hasSidecars = input.Pods.Values.Any(
            pod => MeshPod.ClusterOf(pod.Workload) == joined && BackendPods.HasSidecar(pod.Workload) && pod.Addresses.Length > 0);
        return hasSidecars ? new GatewayMesh(Layout: null, identities, ServiceOf(gateway, identities), AgentIp: null) : null;
    }

    /// <returns>Null if the annotation is absent or was damaged. The gateway then chooses its mesh like a new one.</returns>
    private static MeshIdentities? RecordedIn(V1Deployment running)
    {
        try
        {
            return running.Metadata.Annotation(MeshObjects.IdentitiesAnnotation) is { } json ? MeshIdentities.Parse(json) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
