using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

/// <summary>The health checks of services that run outside of the cluster.</summary>
public sealed class ExternalChecksSpec
{
    /// <summary>Whether the leader runs these checks. Anyone who can register a node can then make it send requests.</summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; }

    /// <summary>
    /// The CIDR blocks, IP addresses and host names that checks can connect to, such as ["10.20.0.0/16", "*.db.example.com"]. Default: all
    /// but loopback, link-local and cloud metadata addresses.
    /// </summary>
    [JsonPropertyName("allowedTargets")]
    public IList<string>? AllowedTargets { get; set; }

    /// <summary>The most checks that run. The oldest ones have priority.</summary>
    [JsonPropertyName("maxChecks")]
    [Between(1, 16384)]
    public int MaxChecks { get; set; } = 1024;
}
