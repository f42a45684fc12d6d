using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Joining;

namespace K8sConsul.Server.Tests.Joining;

/// <summary>The text of a join token, and the signature of a server token.</summary>
public sealed class JoinTokenTests
{
    private static readonly IssuedCertificate _authority = CertificateAuthority.Create(1, [], DateTimeOffset.UnixEpoch);
    private static readonly IssuedCertificate _other = CertificateAuthority.Create(1, [], DateTimeOffset.UnixEpoch);

    private static readonly JoinToken _token = new()
    {
        Id = "5b1c6f0e-8d0a-4c55-9f0b-2f6a1d3e7c44",
        Datacenter = "dc1",
        Domain = "consul",
        Addresses = ["10.0.0.1:8300", "[fd00::1]:8300", "servers.example:443"],
        Authorities = [DerOf(_other), DerOf(_authority)],
        Secret = RandomNumberGenerator.GetBytes(JoinToken.SecretBytes),
        IsServer = true,
    };

    [Fact]
    public void The_text_is_one_plain_word_that_keeps_every_field()
    {
        JoinToken signed = _token with { Signature = [1, 2] };
        string text = signed.Encode();

        Assert.Matches(@"^k8sconsul-join\.[A-Za-z0-9_-]+$", text);
        Assert.Equivalent(signed, JoinToken.TryParse($" {text}\r\n", out _), strict: true);
        Assert.Equal($"join token {signed.Id}", signed.ToString());
    }

    [Fact]
    public void A_text_that_is_cut_anywhere_is_refused()
    {
        string text = _token.Encode();

        Assert.All(Enumerable.Range(0, text.Length), length => Assert.Null(JoinToken.TryParse(text[..length], out _)));
        Assert.Null(JoinToken.TryParse(text[..^9], out string error));
        Assert.Contains("truncated", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("10.0.0.1")]
    [InlineData("10.0.0.1:0")]
    [InlineData("10.0.0.1:65536")]
    [InlineData("10.0.0.1:+1")]
    [InlineData(":8300")]
    [InlineData("fd00::1:8300")]
    [InlineData("[a]:8300")]
    [InlineData("a\u001b[2J:8300")]
    public void An_address_must_be_a_host_and_a_port(string address) => Refused(_token with { Addresses = [address] }, "host:port");

    [Fact]
    public void Every_field_is_checked_and_bounded()
    {
        Refused(_token with { Id = "../x" }, "malformed");
        Refused(_token with { Datacenter = "dc1\" server = true" }, "malformed");
        Refused(_token with { Domain = string.Empty }, "malformed");
        Refused(_token with { Addresses = [] }, "1 to 16 addresses");
        Refused(_token with { Addresses = [.. Enumerable.Repeat("a:1", 17)] }, "1 to 16 addresses");
        Refused(_token with { Authorities = [] }, "CA certificates");
        Refused(_token with { Authorities = [.. Enumerable.Repeat(DerOf(_authority), 10)] }, "CA certificates");
        Refused(_token with { Authorities = [[1, 2, 3]] }, "certificate is malformed");
        Refused(_token with { Secret = [1] }, "damaged");
        Refused(_token with { Signature = new byte[JoinToken.LengthMax] }, "no join token");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_signature_holds_only_for_its_secret_and_the_key_of_the_server(bool isRsa)
    {
        IssuedCertificate own = isRsa ? RsaAuthority() : _authority;
        JoinToken token = _token with { Authorities = [DerOf(_other), DerOf(own)] };

        JoinToken signed = JoinSignature.TrySign(token, new PemText(own.Key))!;

        Assert.Equal(DerOf(own), Assert.Single(signed.Authorities));
        Assert.True(IsValid(token.Secret, signed.Signature));
        Assert.False(IsValid(new byte[JoinToken.SecretBytes], signed.Signature));
        Assert.False(IsValid(token.Secret, []));
        Assert.False(IsValid(token.Secret, JoinSignature.TrySign(token, new PemText(_other.Key))!.Signature));

        bool IsValid(byte[] secret, byte[] signature) => JoinSignature.IsValid(secret, signature, token.Authorities, new PemText(own.Key));
    }

    [Fact]
    public void Only_the_key_of_one_of_its_CAs_signs_a_token()
    {
        Assert.Null(JoinSignature.TrySign(_token with { Authorities = [DerOf(_other)] }, new PemText(_authority.Key)));
        Assert.Null(JoinSignature.TrySign(_token, new PemText("no key")));
    }

    private static byte[] DerOf(IssuedCertificate authority) => new PemText(authority.Certificate).Sections[0].Decode();

    private static void Refused(JoinToken token, string reason)
    {
        Assert.Null(JoinToken.TryParse(token.Encode(), out string error));
        Assert.Contains(reason, error, StringComparison.Ordinal);
    }

    private static IssuedCertificate RsaAuthority()
    {
        using var key = RSA.Create(2048);
        using X509Certificate2 certificate = new CertificateRequest("CN=RSA CA", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1));
        return new IssuedCertificate(certificate.ExportCertificatePem(), key.ExportRSAPrivateKeyPem());
    }
}
