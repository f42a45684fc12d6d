using System.Text.Json.Serialization;
using K8sConsul.Server.Settings;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>The response of <c>/v1/agent/status</c>.</summary>
public sealed record AgentReport(
    [property: JsonPropertyName("NodeName")] string Name = "",
    string Datacenter = "",
    string Release = "",
    string JoinError = "",
    [property: JsonPropertyName("NodeIDError")] string NodeIdError = "",
    [property: JsonPropertyName("SyncDenied")] bool IsSyncDenied = false)
{
    public const string Machine = "machine";
    public const string Kubernetes = "kubernetes";

    /// <summary>One of the two constants, for advice that fits. Null or empty from an agent before 2.5.</summary>
    public string? Platform { get; init; }

    public IReadOnlyList<CertificateValidity> Certificates { get; init => field = value ?? []; } = [];
}
