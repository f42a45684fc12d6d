using System.Security.Cryptography;
using K8sConsul.Mesh;

namespace K8sConsul.Server.Certificates;

/// <summary>The common names of certificates. They are for people: identities are in the URI SAN.</summary>
internal static class CaNames
{
    /// <summary>The limit from RFC 5280.</summary>
    private const int LengthMax = 64;

    public static string OfLeaf(SpiffeId id, string clusterId) => Of(
        string.Concat(id.Name.Where(char.IsAsciiLetterOrDigit)).ToLowerInvariant(),
        id.Kind == SpiffeKind.Agent ? "agnt" : "svc.default",
        clusterId);

    /// <summary>Each call gives another name, so that a verifier never has two issuers to choose from.</summary>
    public static string OfCa(string role, string provider, string clusterId) =>
        Of($"{role}-{RandomNumberGenerator.GetHexString(8, lowercase: true)}", provider + ".ca", clusterId);

    private static string Of(string label, string kind, string clusterId)
    {
        string suffix = $".{kind}.{string.Concat(clusterId.Take(8))}.consul";
        return string.Concat(label.Take(LengthMax - suffix.Length)) + suffix;
    }
}
