using System.Text.Json.Serialization;
using k8s.Models;

namespace K8sConsul.Entities;

/// <summary>What all gateways of a cluster have in common.</summary>
/// <param name="kind">One of <see cref="Injection.GatewayKinds"/>.</param>
public abstract class GatewaySpec(string kind)
{
    private readonly string _kind = kind;

    /// <summary>The gateway's service name in Consul. Its Kubernetes objects are named CLUSTER-NAME.</summary>
    [JsonPropertyName("name")]
    [Pattern("^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")]
    [Length(1, 61)]
    public string Name { get; set; } = kind;

    /// <summary>The number of pods.</summary>
    [JsonPropertyName("replicas")]
    [Between(0, 1000)]
    public int Replicas { get; set; } = 1;

    /// <summary>CPU and memory of each pod. Default: those of a sidecar.</summary>
    [JsonPropertyName("resources")]
    public V1ResourceRequirements? Resources { get; set; }

    /// <summary>The log level. Default: the cluster's.</summary>
    [JsonPropertyName("logLevel")]
    [OneOf("trace", "debug", "info", "warn", "error")]
    public string? LogLevel { get; set; }

    /// <summary>Annotations of the pods.</summary>
    [JsonPropertyName("annotations")]
    public IDictionary<string, string>? Annotations { get; set; }

    /// <summary>Labels that a node must have to run the pods.</summary>
    [JsonPropertyName("nodeSelector")]
    public IDictionary<string, string>? NodeSelector { get; set; }

    /// <summary>Taints that the pods tolerate.</summary>
    [JsonPropertyName("tolerations")]
    public IList<V1Toleration>? Tolerations { get; set; }

    /// <summary>The affinity of the pods.</summary>
    [JsonPropertyName("affinity")]
    public V1Affinity? Affinity { get; set; }

    /// <summary>How the pods are spread over zones and nodes.</summary>
    [JsonPropertyName("topologySpreadConstraints")]
    public IList<V1TopologySpreadConstraint>? TopologySpreadConstraints { get; set; }

    /// <summary>The PriorityClass of the pods.</summary>
    [JsonPropertyName("priorityClassName")]
    public string? PriorityClassName { get; set; }

    /// <summary>It is a method because every property becomes a field of the CRD.</summary>
    public string Kind() => _kind;
}
