using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Serialization;
using K8sConsul.Api.Json;

namespace K8sConsul.Server.Settings;

/// <summary>When a certificate that is in use begins and ends.</summary>
/// <param name="Kind">One of the constants of this type.</param>
/// <param name="Name">The certificate's file, or its name if it has no file.</param>
public sealed record CertificateValidity(
    string Kind,
    string Name,
    [property: JsonConverter(typeof(GoTimeConverter))] DateTimeOffset NotBefore,
    [property: JsonConverter(typeof(GoTimeConverter))] DateTimeOffset NotAfter)
{
    public const string AgentCertificate = "certificate";
    public const string AgentCa = "ca";
    public const string AutoEncrypt = "auto-encrypt";
    public const string SelfIssued = "self-issued";
    public const string MeshRoot = "mesh-root";
    public const string MeshIntermediate = "mesh-intermediate";

    public static CertificateValidity Of(string kind, string name, X509Certificate2 certificate) =>
        new(
            kind,
            name,
            new DateTimeOffset(certificate.NotBefore.ToUniversalTime()),
            new DateTimeOffset(certificate.NotAfter.ToUniversalTime()));
}
