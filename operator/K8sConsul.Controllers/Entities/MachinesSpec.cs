using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

public sealed class MachinesSpec
{
    // The messages of the CRD's rules. The operator repeats those checks, because Kubernetes before 1.25 ignores the rules.
    public const string NeedsTls = "machines needs TLS: set tls.mode to auto or secret, and keep tls.verify true";
    public const string NeedsAcls = "machines needs acl.enabled, with defaultPolicy deny";
    public const string NeedsGossipKey = "machines needs gossip.encryption";

    /// <summary>Whether machines can join with a token from consul cluster token create.</summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; }

    /// <summary>
    /// The type of the Service at which machines first reach the servers. Use ClusterIP only if the machines have a route to the addresses
    /// of Services. With both types, machines and pods must also reach each other at their own addresses.
    /// </summary>
    [JsonPropertyName("expose")]
    [OneOf("ClusterIP", "LoadBalancer")]
    public string Expose { get; set; } = "ClusterIP";

    /// <summary>
    /// A DNS name or an IP address, without a port, that leads to that Service. Machines store it when they join, so it must not change.
    /// Default: the Service's own address.
    /// </summary>
    [JsonPropertyName("address")]
    [Length(1, 253)]
    public string? Address { get; set; }

    /// <summary>Annotations of the Service, for example to make a load balancer internal.</summary>
    [JsonPropertyName("annotations")]
    public IDictionary<string, string>? Annotations { get; set; }
}
