using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

/// <summary>The audit log of servers and agents.</summary>
public sealed class AuditSpec
{
    /// <summary>Whether servers and agents write the audit log to their standard output.</summary>
    [JsonPropertyName("enabled")]
    public bool Enabled { get; set; }

    /// <summary>
    /// The requests that are left out, each as an optional method and the beginning of a path, such as ["GET /v1/health/"]. Probes,
    /// metrics and the reports of proxies and controllers are always left out.
    /// </summary>
    [JsonPropertyName("exclude")]
    [AtMost(100)]
    public IList<string>? Exclude { get; set; }
}
