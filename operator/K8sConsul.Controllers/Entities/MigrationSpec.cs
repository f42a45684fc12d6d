using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

public sealed class MigrationSpec
{
    // The messages of the CRD's rules. The operator repeats those checks, because Kubernetes before 1.25 ignores the rules.
    public const string NeedsGossipKey = "migration needs the datacenter's gossip key in gossip.secretName, or gossip.encryption false";
    public const string NeedsToken = "migration with ACLs needs a management token of the datacenter in acl.secretName";
    public const string NeedsCa = "migration needs the datacenter's CA: set tls.mode to secret, or to off if it has no TLS";
    public const string ExcludesFeatures = "migration cannot be combined with federation, mesh.enabled or mesh.ca";

    /// <summary>The URLs of the HTTP API of HashiCorp's servers, such as ["https://10.0.0.1:8501"].</summary>
    [JsonPropertyName("source")]
    [Required]
    [AtMost(16)]
    public IList<string> Source { get; set; } = [];

    /// <summary>
    /// Members of their LAN gossip pool, in the format of retry_join, such as ["10.0.0.1:8301"]. Default: the hosts of source.
    /// </summary>
    [JsonPropertyName("join")]
    [AtMost(16)]
    public IList<string>? Join { get; set; }

    /// <summary>The name in the HTTPS certificates of their servers. Default: server.DATACENTER.DOMAIN.</summary>
    [JsonPropertyName("tlsServerName")]
    [Length(1, 253)]
    public string? TlsServerName { get; set; }
}
