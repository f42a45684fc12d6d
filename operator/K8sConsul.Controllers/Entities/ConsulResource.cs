using System.Text.Json.Serialization;
using k8s;
using k8s.Models;

namespace K8sConsul.Entities;

/// <summary>A resource that declares a policy, a role, a token, a binding, keys or a query in one cluster.</summary>
public interface IConsulResource : IKubernetesObject<V1ObjectMeta>
{
    ResourceSpec Spec { get; }

    ResourceStatus? Status { get; }
}

[PrinterColumn("Synced", "string", """.status.conditions[?(@.type=="Synced")].status""", "Whether Consul has what the spec declares")]
[PrinterColumn("Reason", "string", """.status.conditions[?(@.type=="Synced")].reason""", "Why it is not synced")]
[PrinterColumn("Age", "date", ".metadata.creationTimestamp", "")]
[PrinterColumn("Message", "string", """.status.conditions[?(@.type=="Synced")].message""", "The cause and the remedy", Priority = 1)]
public abstract class ConsulResource<TSpec, TStatus> : IConsulResource
    where TSpec : ResourceSpec, new()
    where TStatus : ResourceStatus
{
    [JsonPropertyName("apiVersion")]
    public string ApiVersion { get; set; } = "";

    [JsonPropertyName("kind")]
    public string Kind { get; set; } = "";

    [JsonPropertyName("metadata")]
    public V1ObjectMeta Metadata { get; set; } = new();

    [JsonPropertyName("spec")]
    public TSpec Spec { get; set; } = new();

    [JsonPropertyName("status")]
    public TStatus? Status { get; set; }

    ResourceSpec IConsulResource.Spec => Spec;

    ResourceStatus? IConsulResource.Status => Status;
}

public abstract class ResourceSpec
{
    /// <summary>
    /// The ConsulCluster, as NAME or NAMESPACE/NAME. Default: the only one that runs in this namespace or grants it access.
    /// </summary>
    [JsonPropertyName("cluster")]
    [Length(1, 317)]
    public string? Cluster { get; set; }
}

/// <summary>What the operator last observed.</summary>
public class ResourceStatus
{
    /// <summary>The generation of the spec that this status describes.</summary>
    [JsonPropertyName("observedGeneration")]
    public long? ObservedGeneration { get; set; }

    /// <summary>The ConsulCluster that the resource was synced to. It stays with that cluster until spec.cluster names another.</summary>
    [JsonPropertyName("cluster")]
    public string? Cluster { get; set; }

    /// <summary>The condition Synced says whether Consul has what the spec declares, and if not, why.</summary>
    [JsonPropertyName("conditions")]
    [MapKey("type")]
    public IList<V1Condition>? Conditions { get; set; }
}
