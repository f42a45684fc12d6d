using System.Globalization;
using System.Text.Json.Nodes;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>What a PeeringAcceptor or a PeeringDialer asks for. Pure.</summary>
/// <param name="Version">The value of <see cref="VersionAnnotation"/>; 0 without it.</param>
internal sealed record PeeringRequest(string SecretName, string SecretKey, ulong Version)
{
    public const string VersionAnnotation = "consul.hashicorp.com/peering-version";

    private const int NameLengthMax = 253;

    /// <exception cref="ReconcileException">The spec or the annotation is invalid.</exception>
    public static PeeringRequest Of(Declaration declaration)
    {
        JsonObject spec = Part(declaration.CopySpec(), "spec", "peer");
        JsonObject peer = Part(spec["peer"], "spec.peer", "secret");
        JsonObject secret = Part(peer["secret"], "spec.peer.secret", "name", "key", "backend");
        if (secret["backend"]?.ToString() is not (null or "kubernetes"))
        {
            throw ReconcileException.InvalidSpec("spec.peer.secret.backend must be kubernetes");
        }

        string version = declaration.Resource.Metadata.Annotation(VersionAnnotation) ?? "0";
        return ulong.TryParse(version, NumberStyles.None, CultureInfo.InvariantCulture, out ulong number)
            ? new PeeringRequest(Name(secret, "name"), Name(secret, "key"), number)
            : throw ReconcileException.InvalidSpec($"the annotation {VersionAnnotation} must be a whole number");
    }

    private static JsonObject Part(JsonNode? node, string path, params string[] fields)
    {
        if (node is not JsonObject part)
        {
            throw ReconcileException.InvalidSpec($"{path} is required");
        }

        return part.Select(field => field.Key).Except(fields, StringComparer.Ordinal).FirstOrDefault() is { } unknown
            ? throw ReconcileException.InvalidSpec($"unknown field \"{path}.{unknown}\"")
            : part;
    }

    private static string Name(JsonObject secret, string field) =>
        secret[field]?.ToString() is { Length: > 0 and <= NameLengthMax } name and not ("." or "..")
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.')
            ? name
            : throw ReconcileException.InvalidSpec($"spec.peer.secret.{field} is required, with only letters, digits, -, _ and .");
}
