using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.TemplateRunner.Secrets;

namespace K8sConsul.TemplateRunner.Tests.Secrets;

public sealed class CertificateSearchTests
{
    private const string Names = "common_name=web alt_names=b,a ip_sans=10.0.0.1 uri_sans=spiffe://shop/web";

    private static readonly Dictionary<string, string> Pems = CreatePems();

    [Theory]
    [InlineData("cert key ca", Names, true)]
    [InlineData("ca otherKey key cert cert ca", Names + " ttl=1h", true)]
    [InlineData("otherCert otherCa cert ca key", Names, true)]
    [InlineData("cert ca", Names, false)]
    [InlineData("cert otherKey ca", Names, false)]
    [InlineData("cert key", Names, false)]
    [InlineData("cert key otherCa", Names, false)]
    [InlineData("cert key otherCert otherKey ca", Names, false)]
    [InlineData("cert key ca", "common_name=db alt_names=b,a,web ip_sans=10.0.0.1 uri_sans=spiffe://shop/web", false)]
    [InlineData("cert key ca", "common_name=web alt_names=b,a,c ip_sans=10.0.0.1 uri_sans=spiffe://shop/web", false)]
    [InlineData("cert key ca", "common_name=web alt_names=b,a ip_sans=10.0.0.2 uri_sans=spiffe://shop/web", false)]
    [InlineData("cert key ca", "common_name=web alt_names=b,a ip_sans=10.0.0.1", false)]
    [InlineData("cert ca", "csr=text", false)]
    public void Only_the_one_complete_certificate_with_the_requested_names_is_found(string blocks, string arguments, bool isFound)
    {
        PkiCertificate? found = Find(string.Join("", blocks.Split(' ').Select(static name => Pems[name])), arguments);

        Assert.Equal(isFound, found is not null);
        if (found is not null)
        {
            Assert.Equal([Pems["cert"], Pems["key"], Pems["ca"]], [found.Data.Certificate, found.Data.Key, .. found.Data.CaChain]);
        }
    }

    [Theory]
    [InlineData("\n    ")]
    [InlineData("\r\n")]
    [InlineData(@"\n")]
    public void Indented_and_quoted_blocks_are_found(string lineBreak)
    {
        string text = $"a={Pems["cert"]}b={Pems["key"]}c={Pems["ca"]}".Replace("\n", lineBreak, StringComparison.Ordinal);
        Assert.Equal(Pems["key"], Find(text, Names)?.Data.Key);
    }

    [Fact]
    public void A_signed_request_is_found_by_its_public_key()
    {
        var parameters = new Dictionary<string, string>(StringComparer.Ordinal) { ["csr"] = Pems["csr"] };
        Assert.Equal(Pems["cert"], CertificateSearch.Find(Pems["otherCert"] + Pems["cert"], parameters, needsCa: false)?.Data.Certificate);
    }

    private static PkiCertificate? Find(string text, string arguments) => CertificateSearch.Find(
        text,
        arguments.Split(' ').Select(static pair => pair.Split('='))
            .ToDictionary(static p => p[0], static p => p[1], StringComparer.Ordinal),
        needsCa: true);

    private static Dictionary<string, string> CreatePems()
    {
        var pems = new Dictionary<string, string>(StringComparer.Ordinal);
        Issue("cert", "key", "ca", "csr");
        Issue("otherCert", "otherKey", "otherCa", "otherCsr");
        return pems;

        void Issue(string certName, string keyName, string caName, string csrName)
        {
            using var caKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var caRequest = new CertificateRequest("CN=CA", caKey, HashAlgorithmName.SHA256);
            caRequest.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
            caRequest.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(caRequest.PublicKey, critical: false));
            using X509Certificate2 ca = caRequest.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1));

            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var names = new SubjectAlternativeNameBuilder();
            Array.ForEach(["web", "a", "b"], names.AddDnsName);
            names.AddIpAddress(IPAddress.Parse("10.0.0.1"));
            names.AddUri(new Uri("spiffe://shop/web"));
            var request = new CertificateRequest("CN=web", key, HashAlgorithmName.SHA256);
            request.CertificateExtensions.Add(names.Build());
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(ca, true, false));
            using X509Certificate2 leaf = request.Create(ca, new DateTimeOffset(ca.NotBefore), new DateTimeOffset(ca.NotAfter), [1]);
            pems[certName] = leaf.ExportCertificatePem() + "\n";
            pems[keyName] = key.ExportECPrivateKeyPem() + "\n";
            pems[caName] = ca.ExportCertificatePem() + "\n";
            pems[csrName] = request.CreateSigningRequestPem();
        }
    }
}
