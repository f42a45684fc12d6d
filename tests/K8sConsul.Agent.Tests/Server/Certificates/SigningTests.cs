using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Certificates;

public sealed class SigningTests : IDisposable
{
    private const string Id = "5a3d6c0e-0001-4a1d-9b7c-0f6a4f8d2e11";

    private readonly ManualTime _time = new();
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public void Dispose() => _key.Dispose();

    [Fact]
    public void A_certificate_names_its_agent_and_is_good_for_three_days()
    {
        using X509Certificate2 signed = Sign(With(CaTransitions.CreateAgentOnlyKey(Id, _time.GetUtcNow())), Request("web.example", "*.web.example"));
        X509SubjectAlternativeNameExtension names = signed.Extensions.OfType<X509SubjectAlternativeNameExtension>().Single();
        Assert.Equal("CN=node1.agnt.5a3d6c0e.consul", signed.Subject);
        Assert.Equal(["localhost", "web.example", "*.web.example"], names.EnumerateDnsNames());
        Assert.Equal([IPAddress.Loopback, IPAddress.IPv6Loopback], names.EnumerateIPAddresses());
        Assert.NotEqual(-1, names.RawData.AsSpan().IndexOf("spiffe://5a3d6c0e-0001-4a1d-9b7c-0f6a4f8d2e11.consul/agent/client/dc/dc1/id/node%201"u8));
        Assert.Equal(_key.ExportSubjectPublicKeyInfo(), signed.PublicKey.ExportSubjectPublicKeyInfo());
        Assert.Equal(TimeSpan.FromHours(72), signed.NotAfter - signed.NotBefore);
        Assert.True(signed.NotBefore.ToUniversalTime() < _time.GetUtcNow().UtcDateTime);
    }

    [Theory]
    [InlineData("server.dc1.consul")]
    [InlineData("Server.DC1.example")]
    [InlineData("server.dc1")]
    [InlineData("*.dc1.consul")]
    [InlineData("server.dc2.consul")]
    [InlineData("SERVER.dc2.Consul.")]
    [InlineData("*.dc2.consul")]
    [InlineData("server.dc2.corp.example")]
    [InlineData("a b")]
    [InlineData("a/b")]
    [InlineData("")]
    [InlineData("ö.example")]
    public void A_client_cannot_have_the_name_of_a_server_or_what_is_no_host_name(string name)
    {
        Assert.Null(CertificateSigningRequest.TryRead(Request(name), "dc1", ["consul.", "corp.example", ""], out string error));
        Assert.EndsWith("is no host name that a client may have", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("server.example.com")]
    [InlineData("*.service.consul")]
    [InlineData("client.dc2.consul")]
    [InlineData("server.node.dc2.consul")]
    public void A_client_can_have_a_name_that_only_resembles_a_servers(string name) =>
        Assert.NotNull(CertificateSigningRequest.TryRead(Request(name), "dc1", ["consul."], out _));

    [Fact]
    public void What_is_not_a_whole_request_is_refused()
    {
        Refused("the request names no node", request => request.Node = string.Empty);
        Refused("the request names no node", request => request.Node = new string('n', 256));
        Refused("the request is for datacenter \"dc2\", and this is \"dc1\"", request => request.Datacenter = "dc2");
        Refused("the request has more than 64 names or addresses", request => request.Names.Add(Enumerable.Repeat("a", 64)));
        Refused("\"x\" is no IP address", request => request.Addresses.Add("x"));
        Refused("the signing request is damaged, or not signed by its own key", request => request.Request = ByteString.Empty);
        Refused("the signing request is damaged, or not signed by its own key", request =>
        {
            byte[] bytes = request.Request.ToByteArray();
            bytes[^1] ^= 1;
            request.Request = ByteString.CopyFrom(bytes);
        });
        using var rsa = RSA.Create(2048);
        byte[] other = new CertificateRequest("CN=a", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1).CreateSigningRequest();
        Refused("the key of the signing request is not ECDSA", request => request.Request = ByteString.CopyFrom(other));

        void Refused(string expected, Action<SignRequest> spoil)
        {
            SignRequest request = Request();
            spoil(request);
            Assert.Null(CertificateSigningRequest.TryRead(request, "dc1", ["consul.", "corp.example", ""], out string error));
            Assert.Equal(expected, error);
        }
    }

    [Fact]
    public void Servers_trust_what_an_authority_of_their_state_has_signed_until_it_ends()
    {
        DateTimeOffset now = _time.GetUtcNow();
        AgentCaRecord first = CaTransitions.CreateAgentOnlyKey(Id, now);
        using X509Certificate2 signed = Sign(With(first), Request());
        Assert.False(With().TrustsAgent(signed, "dc1", now));
        Assert.True(With(first).TrustsAgent(signed, "dc1", now));

        // The next one takes over, and what the first has signed stays good.
        CaState both = With(first, CaTransitions.CreateAgentOnlyKey("5a3d6c0e-0002-4a1d-9b7c-0f6a4f8d2e11", now));
        using X509Certificate2 next = Sign(both, Request());
        Assert.NotEqual(signed.Issuer, next.Issuer);
        Assert.True(both.TrustsAgent(signed, "dc1", now) && both.TrustsAgent(next, "dc1", now));
        Assert.False(both.TrustsAgent(signed, "dc1", now.AddHours(73)));
    }

    /// <summary>Earlier releases kept the key of a restored CA, and skipped its roots.</summary>
    [Fact]
    public void A_key_without_a_listed_root_is_not_trusted()
    {
        AgentCaRecord key = CaTransitions.CreateAgentOnlyKey(Id, _time.GetUtcNow());
        using X509Certificate2 signed = Sign(With(key), Request());
        Assert.False(With(key with { Id = "07:80:c8" }).TrustsAgent(signed, "dc1", _time.GetUtcNow()));
    }

    /// <summary>CVE-2022-40716.</summary>
    [Fact]
    public void Names_inside_the_signing_request_are_not_certified()
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddUri(new Uri("spiffe://smuggled/svc/db"));
        names.AddDnsName("smuggled.example");
        var csr = new CertificateRequest("CN=smuggled", _key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } };
        SignRequest request = Request();
        request.Request = ByteString.CopyFrom(csr.CreateSigningRequest());

        using X509Certificate2 signed = Sign(With(CaTransitions.CreateAgentOnlyKey(Id, _time.GetUtcNow())), request);

        Assert.Equal(-1, signed.RawData.AsSpan().IndexOf("smuggled"u8));
    }

    private static CaState With(params AgentCaRecord[] keys) => new(new CaRecords(Configuration: null, [], keys));

    private SignRequest Request(params string[] names) => new()
    {
        Node = "node 1",
        Datacenter = "dc1",
        Request = ByteString.CopyFrom(new CertificateRequest("CN=ignored", _key, HashAlgorithmName.SHA256).CreateSigningRequest()),
        Names = { "localhost", names },
        Addresses = { "127.0.0.1", "::1" },
    };

    private X509Certificate2 Sign(CaState authority, SignRequest request)
    {
        CertificateSigningRequest? wish = CertificateSigningRequest.TryRead(request, "dc1", ["consul.", "corp.example", ""], out string error);
        Assert.True(wish is not null, error);
        return X509Certificate2.CreateFromPem(authority.SignWithAgentOnlyKey(wish, _time.GetUtcNow()));
    }
}
