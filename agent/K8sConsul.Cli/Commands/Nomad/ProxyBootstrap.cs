using System.Text.Json;
using System.Text.Json.Serialization;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Nomad;

/// <summary>The file that <see cref="EnvoyCommand"/> writes on Nomad's host, and <see cref="EnvoyProgram"/> reads in the task.</summary>
/// <remarks>The two may be of different releases. Fields can be added; a change that a reader must not miss needs a new version.</remarks>
internal sealed record ProxyBootstrap
{
    public const int CurrentVersion = 1;

    /// <summary>The file consists almost wholly of the CA's certificates.</summary>
    private const int BytesMax = 2 * CertificateFiles.BytesMax;

    /// <summary>A real Envoy refuses the file and names its first unknown field, so the name says what to do.</summary>
    [JsonPropertyName("this_file_is_for_k8sconsul_use_its_nomad_image_in_place_of_envoy")]
    public int Version { get; init; }

    public string? ProxyId { get; init; }

    /// <summary>The kind of service that a gateway is registered as; null for a sidecar.</summary>
    public string? GatewayKind { get; init; }

    /// <summary>The agent's gRPC port, as <c>HOST:PORT</c> or <c>unix://PATH</c>. The path may be relative to the task.</summary>
    public string? AgentAddress { get; init; }

    /// <summary>The name in the agent's certificate; null for plain text.</summary>
    public string? TlsServerName { get; init; }

    /// <summary>Null for the system's roots.</summary>
    public string? CaCertificates { get; init; }

    public bool SkipsVerification { get; init; }

    public string? Token { get; init; }

    public string? AdminAddress { get; init; }

    public string? ReadyAddress { get; init; }

    /// <exception cref="FormatException">The file cannot be read, or is not one of ours.</exception>
    public static ProxyBootstrap Read(string path)
    {
        byte[] json = GoFile.TryReadAll(path, BytesMax, out string error) ?? throw new FormatException(error);
        ProxyBootstrap? bootstrap;
        try
        {
            bootstrap = JsonSerializer.Deserialize(json, NomadJson.Default.ProxyBootstrap);
        }
        catch (JsonException)
        {
            // Its message could quote the token.
            bootstrap = null;
        }

        return bootstrap switch
        {
            { Version: CurrentVersion, ProxyId.Length: > 0, AgentAddress.Length: > 0 } => bootstrap,
            { Version: > CurrentVersion } => throw new FormatException($"{path} is of a later release of K8sConsul; use its image"),
            _ => throw new FormatException(
                $"{path} was not written by \"consul connect envoy -bootstrap\" of K8sConsul, whose proxy cannot read Envoy's "
                + "configuration. Check that the consul on Nomad's PATH is K8sConsul's"),
        };
    }

    public string ToJson() => JsonSerializer.Serialize(this, NomadJson.Default.ProxyBootstrap);
}
