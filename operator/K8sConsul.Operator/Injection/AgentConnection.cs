using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Injection;

/// <summary>What a sidecar or a gateway needs to reach the agent of its node, and to log in there. Pure.</summary>
/// <param name="agentIp">The cluster IP of the Service that leads to a node's agent, if it is known.</param>
internal sealed class AgentConnection(ClusterLayout layout, string? agentIp)
{
    public const string VolumeName = "consul-connect-inject-data";

    private const string Folder = "/consul/connect-inject";

    /// <summary>The shortest lifetime that Kubernetes allows. The kubelet renews the token.</summary>
    private const int TokenSeconds = 600;

    private readonly MeshIdentities _identities = MeshIdentities.Of(layout.Cluster);

    public static V1VolumeMount Mount => new() { Name = VolumeName, MountPath = Folder, ReadOnlyProperty = true };

    /// <summary>The flags and the ID of a registration refer to these.</summary>
    public static IEnumerable<V1EnvVar> PodVariables =>
    [
        PodParts.FromField("NODE_NAME", "spec.nodeName"),
        PodParts.FromField("POD_NAMESPACE", "metadata.namespace"),
        PodParts.FromField("POD_NAME", "metadata.name"),
        PodParts.FromField("POD_UID", "metadata.uid"),
        PodParts.FromField(MeshPod.PodIpVariable, "status.podIP"),
    ];

    public IEnumerable<string> LoginFlags => _identities.HasAcls
        ?
        [
            "-login-method=" + MeshLogin.MethodName, $"-login-bearer-token-file={Folder}/jwt",
            "-login-meta=pod=$(POD_NAMESPACE)/$(POD_NAME)", "-login-meta=pod-uid=$(POD_UID)",
        ]
        : [];

    private ConsulClusterSpec Spec => layout.Cluster.Spec;

    private bool UsesTls => Spec.Tls.Mode != "off";

    /// <summary>Names the registration that the registrator makes for this pod under <paramref name="name"/>.</summary>
    public static string ProxyIdFlag(string name) => "-proxy-id=" + ProxyId(name);

    /// <summary>The same as a variable, which a proxy of an earlier release ignores where it would refuse the flag.</summary>
    public static V1EnvVar ProxyIdVariable(string name) => PodParts.Variable("CONNECT_PROXY_ID", ProxyId(name));

    public V1Volume Volume()
    {
        // With this audience the API server and other Consul clusters reject the token.
        var token = new V1ServiceAccountTokenProjection
        {
            Audience = MeshLogin.AudienceOf(_identities),
            ExpirationSeconds = TokenSeconds,
            Path = "jwt",
        };
        List<V1VolumeProjection> sources = [new() { ServiceAccountToken = token }];
        if (UsesTls)
        {
            sources.Add(new V1VolumeProjection { ConfigMap = new() { Name = MeshObjects.CaBundleName(layout) } });
        }

        return new V1Volume { Name = VolumeName, Projected = new V1ProjectedVolumeSource { Sources = sources } };
    }

    /// <param name="usesNodeDns">The pod cannot resolve the names of Services.</param>
    public IEnumerable<V1EnvVar> Variables(bool usesNodeDns)
    {
        string name = $"{MeshObjects.LocalAgentName(layout)}.{layout.Namespace}.svc.{layout.ClusterDomain}";
        yield return PodParts.Variable("CONSUL_HTTP_ADDR", ClusterCertificates.ApiAddress(usesNodeDns ? agentIp ?? name : name, UsesTls));
        if (UsesTls)
        {
            yield return PodParts.Variable("CONSUL_CACERT", $"{Folder}/{ClusterCertificates.CaBundleEntry}");
            yield return PodParts.Variable("CONSUL_TLS_SERVER_NAME", ClusterCertificates.RoleName(Spec, isServer: false));
        }

        // With this address the proxy starts while DNS fails, or with a dnsConfig that does not know the cluster's names.
        if (agentIp is not null)
        {
            yield return PodParts.Variable("K8SCONSUL_AGENT_IP", agentIp);
        }
    }

    private static string ProxyId(string name) => "$(NODE_NAME):$(POD_NAMESPACE).$(POD_NAME):" + name;
}
