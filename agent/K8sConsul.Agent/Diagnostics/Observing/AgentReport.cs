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

    /// <summary>No entry of <c>retry_join</c> has given an address.</summary>
    public bool HasNoAddressToJoin => JoinError.StartsWith("No servers to join", StringComparison.Ordinal);

    /// <summary>The errors of lookups come before those of peers, and may have any text.</summary>
    /// <remarks>The peer may be any program that speaks memberlist, whose protocol has error texts but no codes.</remarks>
    public bool HasWrongGossipKey =>
        JoinError.Split("Failed to join ", 2) is [_, var ofPeers] && ofPeers.Contains("crypt", StringComparison.Ordinal);
}
