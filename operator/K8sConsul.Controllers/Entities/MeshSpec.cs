using System.Text.Json.Serialization;
using k8s.Models;

namespace K8sConsul.Entities;

public sealed class MeshSpec
{
    /// <summary>Whether pods with the annotation consul.hashicorp.com/connect-inject get a sidecar proxy.</summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; }

    /// <summary>The namespaces whose pods can join. Default: all except kube-system and kube-public.</summary>
    [JsonPropertyName("namespaces")]
    public IList<string>? Namespaces { get; set; }

    /// <summary>Whether pods get a sidecar without the annotation. A pod or its namespace can opt out. Default: false.</summary>
    [JsonPropertyName("injectByDefault")]
    public bool? InjectByDefault { get; set; }

    /// <summary>Limits injectByDefault to the namespaces with these labels. Annotated pods are not affected.</summary>
    [JsonPropertyName("namespaceSelector")]
    public LabelSelectorSpec? NamespaceSelector { get; set; }

    /// <summary>Here a service is named after its service account. In other namespaces it is ACCOUNT--NAMESPACE. Empty: none.</summary>
    [JsonPropertyName("defaultNamespace")]
    [Pattern("^[a-z0-9-]*$")]
    [Length(0, 63)]
    public string DefaultNamespace { get; set; } = "default";

    /// <summary>Reserves service names for service accounts of any namespace.</summary>
    [JsonPropertyName("identities")]
    public IList<MeshIdentitySpec>? Identities { get; set; }

    /// <summary>Redirects all TCP traffic of a pod through its proxy, unless the pod or its namespace opts out. Needs NET_ADMIN.</summary>
    [JsonPropertyName("transparentProxy")]
    public bool TransparentProxy { get; set; }

    /// <summary>The provider of the mesh's CA. Without it, the operator leaves the CA as it is.</summary>
    [JsonPropertyName("ca")]
    public MeshCaSpec? Ca { get; set; }

    /// <summary>CPU and memory of a sidecar.</summary>
    [JsonPropertyName("resources")]
    public V1ResourceRequirements Resources { get; set; } = new()
    {
        Requests = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["cpu"] = new("20m"), ["memory"] = new("48Mi") },
    };

    public static readonly IReadOnlyList<string> SystemNamespaces = ["kube-public", "kube-system"];

    public bool Covers(string inNamespace) => Covers(Namespaces, inNamespace);

    /// <param name="namespaces">Null for all.</param>
    internal static bool Covers(IEnumerable<string>? namespaces, string inNamespace) =>
        !SystemNamespaces.Contains(inNamespace, StringComparer.Ordinal) && namespaces?.Contains(inNamespace, StringComparer.Ordinal) != false;
}

public sealed class MeshIdentitySpec
{
    /// <summary>The namespace of the service accounts.</summary>
    [JsonPropertyName("namespace")]
    [Required]
    [Pattern("^[a-z0-9-]+$")]
    [Length(1, 63)]
    public string Namespace { get; set; } = "";

    /// <summary>The account that gets all of these services. Default: each goes to the account of its name.</summary>
    [JsonPropertyName("serviceAccount")]
    [Pattern("^[a-z0-9.-]+$")]
    [Length(1, 253)]
    public string? ServiceAccount { get; set; }

    /// <summary>The service names.</summary>
    [JsonPropertyName("services")]
    [Required]
    public IList<string> Services { get; set; } = [];
}
