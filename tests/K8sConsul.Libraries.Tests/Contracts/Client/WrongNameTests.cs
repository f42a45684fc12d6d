using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Contracts.Tests.Client;

public sealed class WrongNameTests
{
    [Theory]
    [InlineData("CN=old", "a b 192.0.2.1", "web", "certificate is valid for a, b, not web")]
    [InlineData("CN=old", "a 192.0.2.1", "192.0.2.2", "certificate is valid for 192.0.2.1, not 192.0.2.2")]
    [InlineData("CN=old", "a", "192.0.2.2", "cannot validate certificate for 192.0.2.2 because it doesn't contain any IP SANs")]
    [InlineData("CN=old", "192.0.2.1", "web", "certificate is valid for old, not web")]
    [InlineData("O=Company", "192.0.2.1", "web", "certificate is not valid for any names, but wanted to match web")]
    public void The_error_lists_the_names_of_the_same_kind_as_the_host(string subject, string names, string host, string expected)
    {
        var alternatives = new SubjectAlternativeNameBuilder();
        foreach (string name in names.Split(' '))
        {
            if (IPAddress.TryParse(name, out IPAddress? address))
            {
                alternatives.AddIpAddress(address);
            }
            else
            {
                alternatives.AddDnsName(name);
            }
        }

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(alternatives.Build());
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1));

        Assert.Equal("x509: " + expected, TrustedAuthorities.ExplainWrongName(certificate, host));
    }
}
