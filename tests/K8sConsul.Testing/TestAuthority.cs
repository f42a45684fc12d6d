using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Testing;

/// <summary>An authority with a folder of its own: <c>ca.pem</c>, and <c>NAME.pem</c> with <c>NAME-key.pem</c> for each certificate.</summary>
public sealed class TestAuthority : IDisposable
{
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _certificate;

    /// <param name="above">Has signed this authority; null for a root.</param>
    public TestAuthority(string name = "Test CA", TestAuthority? above = null, X509Extension? extension = null, byte[]? serial = null)
    {
        var request = new CertificateRequest($"CN={name}", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true));
        if (extension is not null)
        {
            request.CertificateExtensions.Add(extension);
        }

        using X509Certificate2 certificate = request.Create(
            above?._certificate.SubjectName ?? request.SubjectName, X509SignatureGenerator.CreateForECDsa(above?._key ?? _key),
            DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(2), serial ?? RandomNumberGenerator.GetBytes(8));
        _certificate = certificate.CopyWithPrivateKey(_key);
        File.WriteAllText(PathOf("ca.pem"), _certificate.ExportCertificatePem());
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("k8sconsul-").FullName;

    public string PathOf(string file) => Path.Combine(Folder, file);

    /// <summary>For its name, for <c>localhost</c> and 127.0.0.1; takes the place of one that has its name.</summary>
    public X509Certificate2 Issue(string name, X509Extension? extension = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        if (extension is not null)
        {
            request.CertificateExtensions.Add(extension);
        }

        X509Certificate2 issued = request.Create(
            _certificate.SubjectName, X509SignatureGenerator.CreateForECDsa(_key),
            DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1), RandomNumberGenerator.GetBytes(8));
        File.WriteAllText(PathOf($"{name}.pem"), issued.ExportCertificatePem());
        File.WriteAllText(PathOf($"{name}-key.pem"), key.ExportECPrivateKeyPem());
        return issued;
    }

    public void Dispose()
    {
        _certificate.Dispose();
        _key.Dispose();
        Directory.Delete(Folder, recursive: true);
    }
}
