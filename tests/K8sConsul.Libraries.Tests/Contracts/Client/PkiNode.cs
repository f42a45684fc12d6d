using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Contracts.Tests.Client;

/// <summary>A certificate and its key in a hierarchy of CAs.</summary>
internal sealed record PkiNode(X509Certificate2 Certificate, ECDsa Key)
{
    public static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    public string Pem => Certificate.ExportCertificatePem() + "\n";

    public string KeyPem => Key.ExportPkcs8PrivateKeyPem() + "\n";

    public static PkiNode Root(string name, int days = 9) => Create(name, issuer: null, NewKey(), isCa: true, days);

    public static TrustedAuthorities Trust(params PkiNode[] anchors) => new([.. anchors.Select(anchor => anchor.Certificate)]);

    public PkiNode Ca(string name, int days = 9, int? pathLength = null) =>
        Create(name, this, NewKey(), isCa: true, days, pathLength: pathLength);

    public PkiNode Leaf(X509Extension? extension = null) => Create("leaf", this, NewKey(), isCa: false, days: 9, extension);

    /// <summary>Signs the name and key of another CA, which also renews one.</summary>
    public PkiNode CrossSign(PkiNode other) => Create(other.Certificate.Subject["CN=".Length..], this, other.Key, isCa: true, days: 9);

    private static ECDsa NewKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    private static PkiNode Create(
        string name, PkiNode? issuer, ECDsa key, bool isCa, int days, X509Extension? extension = null, int? pathLength = null)
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isCa, pathLength.HasValue, pathLength ?? 0, critical: true));
        if (extension is not null)
        {
            request.CertificateExtensions.Add(extension);
        }

        X509Certificate2 certificate = request.Create(
            issuer?.Certificate.SubjectName ?? request.SubjectName,
            X509SignatureGenerator.CreateForECDsa(issuer?.Key ?? key),
            Now.AddDays(-9),
            Now.AddDays(days),
            RandomNumberGenerator.GetBytes(8));
        return new PkiNode(certificate, key);
    }
}
