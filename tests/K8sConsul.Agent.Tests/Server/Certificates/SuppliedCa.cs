using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using K8sConsul.Server.Certificates;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Certificates;

/// <summary>A CA that an operator brings: a company's root, or an intermediate below it. Both members are PEM.</summary>
internal sealed record SuppliedCa(string Certificate, string Key)
{
    /// <summary>The settings of the built-in provider that make this the mesh's root.</summary>
    public string Config => new JsonObject { ["PrivateKey"] = Key, ["RootCert"] = Certificate }.ToJsonString();

    /// <param name="parent">Null for a self-signed root.</param>
    /// <param name="extensions">They replace the default ones of their type.</param>
    /// <param name="key">Null for a new one.</param>
    public static SuppliedCa Create(
        string name, SuppliedCa? parent, DateTimeOffset notBefore, X509Extension[]? extensions = null, string? key = null)
    {
        CaKey own = key is null ? CaKey.Generate(new CaSettings()) : CaKey.TryImport(key)!;
        var request = new CertificateRequest(new X500DistinguishedName("CN=" + name), own.PublicKey, HashAlgorithmName.SHA256);
        X509Extension[] all =
        [
            .. extensions ?? [],
            X509BasicConstraintsExtension.CreateForCertificateAuthority(),
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true),
            new X509SubjectKeyIdentifierExtension(own.PublicKey, critical: false),
        ];
        foreach (X509Extension extension in all.DistinctBy(static one => one.Oid!.Value, StringComparer.Ordinal))
        {
            request.CertificateExtensions.Add(extension);
        }

        using X509Certificate2? issuer = parent is null ? null : CaCertificates.Parse(parent.Certificate)[0];
        if (issuer is not null)
        {
            request.CertificateExtensions.Add(
                X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(CaCertificates.KeyId(issuer)));
        }

        using X509Certificate2 certificate = request.Create(
            issuer?.SubjectName ?? request.SubjectName,
            (parent is null ? own : CaKey.TryImport(parent.Key)!).Generator,
            notBefore,
            notBefore.AddYears(5),
            RandomNumberGenerator.GetBytes(8));
        return new SuppliedCa(certificate.ExportCertificatePem() + "\n", own.Pem);
    }

    /// <returns>A service's leaf for the trust domain, followed by this CA's certificate.</returns>
    public string SignLeaf(string clusterId, DateTimeOffset now)
    {
        CaSigner signer = CaSigner.TryOpen(new AgentCaRecord { Certificate = Certificate, Key = Key }, clusterId)!;
        return signer.SignLeaf(LeafProfile.Probe(signer.TrustDomain), now) + Certificate;
    }
}
