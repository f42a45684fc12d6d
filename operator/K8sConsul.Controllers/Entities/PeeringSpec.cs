using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

public sealed class PeeringSpec
{
    /// <summary>Whether PeeringAcceptor and PeeringDialer resources in the cluster's namespace take effect.</summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; }

    /// <summary>
    /// How peers reach the HTTP API of the servers. NodePort: at a port of their nodes. LoadBalancer: through one load balancer. Both
    /// expose the whole API without dedicatedPort. PodIP: at the addresses of their pods, which must be routable from there.
    /// </summary>
    [JsonPropertyName("expose")]
    [OneOf("NodePort", "LoadBalancer", "PodIP")]
    public string Expose { get; set; } = "PodIP";

    /// <summary>Whether peers use port 8505, which serves nothing else. It needs an image of version 2.4 or later.</summary>
    [JsonPropertyName("dedicatedPort")]
    public bool? DedicatedPort { get; set; }

    /// <summary>The addresses that peers are given, such as ["consul.example.org:8501"]. Default: those that expose results in.</summary>
    [JsonPropertyName("addresses")]
    public IList<string>? Addresses { get; set; }

    /// <summary>Annotations of the Service, for example to make a load balancer internal.</summary>
    [JsonPropertyName("annotations")]
    public IDictionary<string, string>? Annotations { get; set; }
}
