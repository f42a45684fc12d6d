using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Operator.Objects;

/// <summary>What proxies need to reach the agent of their node.</summary>
internal static class MeshObjects
{
    /// <summary>On the agents' pod template and on the Deployment of a Gateway: <see cref="ClusterLayout.Mesh"/>.</summary>
    public const string IdentitiesAnnotation = "k8sconsul.io/mesh";

    public static string LocalAgentName(ClusterLayout layout) => layout.Name + "-local-agent";

    public static string CaBundleName(ClusterLayout layout) => $"{layout.Name}-ca.{layout.Namespace}";

    /// <summary>Only the agent of its node has a proxy's registration. Unlike a host port, this needs no privileges.</summary>
    public static DesiredObject LocalAgent(ClusterLayout layout) => new DesiredObject<V1Service>(KubeResources.Services, new V1Service
    {
        Metadata = layout.Metadata(LocalAgentName(layout), "mesh"),
        Spec = new V1ServiceSpec
        {
            InternalTrafficPolicy = "Local",
            Selector = layout.SelectorLabels("client"),
            Ports =
            [
                .. ClusterCertificates.ApiPorts(layout.AgentsTls)
                    .Select(port => new V1ServicePort { Name = port.Name, Port = port.Number, TargetPort = port.Name, Protocol = "TCP" }),
            ],
        },
    });

    public static DesiredObject CaBundle(ClusterLayout layout, string inNamespace, string bundle) =>
        new DesiredObject<V1ConfigMap>(KubeResources.ConfigMaps, new V1ConfigMap
        {
            Metadata = layout.OwnerlessMetadata(inNamespace, CaBundleName(layout), "mesh"),
            Data = new Dictionary<string, string>(StringComparer.Ordinal) { [ClusterCertificates.CaBundleEntry] = bundle },
        });
}
