using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Objects;

/// <summary>What a pod is told about TLS.</summary>
/// <param name="IsHttpsOnly">Other pods reach its API by HTTPS alone. HTTP is left to the pod itself.</param>
public readonly record struct PodTls(TlsStage Stage, bool IsHttpsOnly);

/// <summary>What the objects of a cluster are called, and by which labels its pods are found.</summary>
/// <param name="Instance">
/// The label that tells the pods of clusters apart: the cluster's name, or the Helm release's for servers that a chart once made. Selectors can
/// never change, so what exists decides.
/// </param>
public sealed record ClusterLayout(ConsulCluster Cluster, string Instance)
{
    public const string ClusterLabel = "k8sconsul.io/cluster";

    public const string NameLabel = "app.kubernetes.io/name";
    public const string InstanceLabel = "app.kubernetes.io/instance";
    public const string ComponentLabel = "app.kubernetes.io/component";
    public const string ManagedByLabel = "app.kubernetes.io/managed-by";

    /// <summary>The Services send requests only to pods on which it is "true".</summary>
    public const string DnsLabel = "hasDNS";

    public Platform Platform { get; init; } = Platform.Default;

    public string ClusterDomain => Cluster.Spec.ClusterDomain ?? Platform.ClusterDomain;

    /// <summary>The pull secrets of every pod that runs the cluster's image. An inherited image comes with those of the operator.</summary>
    public IList<V1LocalObjectReference>? ImagePullSecrets => string.IsNullOrEmpty(Cluster.Spec.Image)
        ? Platform.PullSecretsOfOwnImage(Cluster.Spec.ImagePullSecrets)
        : Cluster.Spec.ImagePullSecrets;

    /// <summary>The gossip settings that pods get at the moment.</summary>
    public PodGossip Gossip { get; init; } = PodGossip.Wanted(Cluster);

    /// <summary>Changes when pods must restart to load another CA bundle. Null: that was never necessary.</summary>
    public string? TrustRevision { get; init; }

    /// <summary>Whether the pod template already has no HTTP port. A change of the TLS stage then does not reopen it.</summary>
    public bool IsHttpClosed { get; init; }

    /// <summary>What pods are told about TLS at the moment.</summary>
    public TlsStage Tls { get; init; }

    /// <summary>How far pods have access control at the moment.</summary>
    public AccessStage Access { get; init; }

    /// <summary>The identities of the mesh that servers and agents run. Null: they run none.</summary>
    public MeshIdentities? Mesh { get; init; }

    /// <summary>What servers announce to other datacenters. Null: the addresses of their pods.</summary>
    public ServersWan? Wan { get; init; }

    /// <summary>Where machines reach the servers to join. Null: the servers accept no machines.</summary>
    public string? JoinAddress { get; init; }

    /// <summary>The other datacenter that manages policies and tokens, or null.</summary>
    public string? Primary =>
        Cluster.Spec.Federation?.PrimaryDatacenter is { Length: > 0 } primary && primary != Cluster.Spec.Datacenter ? primary : null;

    public PodTls ServersTls => new(
        Tls,
        Tls != TlsStage.Off && Cluster.Spec.Tls is { HttpsOnly: true, Mode: not "off" }
        && (IsHttpClosed || Tls == ClusterCertificates.Wanted(Cluster.Spec.Tls)));

    /// <summary>Agents that join servers elsewhere have no use for the certificates of this cluster.</summary>
    public PodTls AgentsTls => Cluster.Spec.Agents.Join is { Count: > 0 } ? new PodTls(TlsStage.Off, IsHttpsOnly: false) : ServersTls;

    public string Namespace => Cluster.Metadata.NamespaceProperty;

    public string Name => Cluster.Metadata.Name;

    public string ServersName => Name + "-server";

    public string AgentsName => Name + "-client";

    /// <summary>The ConfigMap that new servers mount. See <see cref="ConfigMaps"/>.</summary>
    public string ServersConfigName { get => field ?? ConfigMaps.PlainName(ServersName); init; }

    /// <summary>The ConfigMap that new agents mount.</summary>
    public string AgentsConfigName { get => field ?? ConfigMaps.PlainName(AgentsName); init; }

    public string DnsName => Name + "-dns";

    public string GossipSecretName => Name + "-gossip";

    /// <summary>Holds the tokens that the operator made.</summary>
    public string AclSecretName => Name + "-acl";

    /// <summary>Holds the private key of the certificate authority; no pod has it.</summary>
    public string CaKeySecretName => Name + "-ca-key";

    /// <summary>Holds the certificate of the authority, for everybody.</summary>
    public string CaSecretName => Name + "-ca-cert";

    public string ServerCertificateSecretName => Name + "-server-cert";

    public string AgentCertificateSecretName => Name + "-client-cert";

    /// <summary>Who may read the pods of its node. Names of cluster-wide objects carry the namespace.</summary>
    public string RegistratorRoleName => $"k8sconsul:{Namespace}:{Name}:registrator";

    public string Selector(string component) => string.Join(',', SelectorLabels(component).Select(pair => $"{pair.Key}={pair.Value}"));

    /// <param name="ownImage">The operator's, for a spec that names none.</param>
    public static string ImageOf(ConsulCluster cluster, string ownImage) => string.IsNullOrEmpty(cluster.Spec.Image) ? ownImage : cluster.Spec.Image;

    public static ClusterLayout Of(ConsulCluster cluster, V1StatefulSet? servers, V1DaemonSet? agents)
    {
        V1LabelSelector? selector = servers?.Spec.Selector ?? agents?.Spec.Selector;
        if (selector?.MatchLabels?.TryGetValue(InstanceLabel, out string? instance) == true)
        {
            return new ClusterLayout(cluster, instance);
        }

        // While the StatefulSet is being replaced, only the status has the selector of its pods.
        string? recorded = cluster.Status?.Selector.Split(',')
            .Select(term => term.Split('=') is [InstanceLabel, var value] ? value : null).FirstOrDefault(value => value is not null);
        return new ClusterLayout(cluster, recorded ?? cluster.Metadata.Name);
    }

    public string ServerName(int ordinal) => $"{ServersName}-{ordinal}";

    /// <summary>The Service at which other datacenters reach a server.</summary>
    public string WanServiceName(int ordinal) => ServerName(ordinal) + "-wan";

    /// <summary>Holds what each server announces to other datacenters.</summary>
    public string WanConfigName => ServersName + "-wan";

    public string ClaimName(int ordinal) => "data-" + ServerName(ordinal);

    public Dictionary<string, string> SelectorLabels(string component) => new(StringComparer.Ordinal)
    {
        [NameLabel] = "consul",
        [InstanceLabel] = Instance,
        [ComponentLabel] = component,
    };

    /// <summary>Of everything that answers DNS, servers and agents alike.</summary>
    public Dictionary<string, string> DnsSelector => new(StringComparer.Ordinal)
    {
        [NameLabel] = "consul",
        [InstanceLabel] = Instance,
        [DnsLabel] = "true",
    };

    /// <summary>The labels of an object: those of its selector, whose it is, and the user's.</summary>
    public Dictionary<string, string> Labels(string component)
    {
        Dictionary<string, string> labels = SelectorLabels(component);
        labels[ClusterLabel] = Name;
        labels[ManagedByLabel] = OperatorIdentity.Name;
        return new InheritedLabels(Cluster).AddTo(labels);
    }

    /// <summary>For an object that outlives the cluster, or that is outside of its namespace and so cannot have it as the owner.</summary>
    public V1ObjectMeta OwnerlessMetadata(string? inNamespace, string name, string component)
    {
        // Argo CD tracks its own objects by the instance label.
        Dictionary<string, string> labels = Labels(component);
        labels.Remove(InstanceLabel);
        return new V1ObjectMeta
        {
            Name = name,
            NamespaceProperty = inNamespace,
            Labels = labels,
            Annotations = Ownership.RetainedAnnotations,
        };
    }

    public V1ObjectMeta Metadata(string name, string component, IDictionary<string, string>? annotations = null) => new()
    {
        Name = name,
        NamespaceProperty = Namespace,
        Labels = Labels(component),
        Annotations = annotations is { Count: > 0 } ? annotations : null,
        OwnerReferences =
        [
            new V1OwnerReference
            {
                ApiVersion = ConsulCluster.Resource.ApiVersion,
                Kind = ConsulCluster.Resource.Kind,
                Name = Name,
                Uid = Cluster.Metadata.Uid,
                Controller = true,
                BlockOwnerDeletion = true,
            },
        ],
    };
}
