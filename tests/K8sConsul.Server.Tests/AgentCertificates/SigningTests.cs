using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using K8sConsul.Server.AgentCertificates;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.AgentCertificates;

public sealed class SigningTests : IDisposable
{
    private const string Id = "5a3d6c0e-0001-4a1d-9b7c-0f6a4f8d2e11";

    private readonly ManualTime _time = new();
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public void Dispose() => _key.Dispose();

    [Fact]
    public void A_certificate_names_its_agent_and_is_good_for_three_days()
    {
        using X509Certificate2 signed = Sign(new AgentCa(AgentCa.Create(Id, _time.GetUtcNow())), Request("web.example", "*.web.example"));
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
    [InlineData("a b")]
    [InlineData("a/b")]
    [InlineData("")]
    [InlineData("ö.example")]
    public void A_client_cannot_have_the_name_of_a_server_or_what_is_no_host_name(string name)
    {
        Assert.Null(CertificateSigningRequest.TryRead(Request(name), "dc1", out string error));
        Assert.EndsWith("is no host name that a client may have", error, StringComparison.Ordinal);
    }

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
            Assert.Null(CertificateSigningRequest.TryRead(request, "dc1", out string error));
            Assert.Equal(expected, error);
        }
    }

    [Fact]
    public void Servers_trust_what_an_authority_of_their_state_has_signed_until_it_ends()
    {
        var store = new StateStore();
        var authorities = new AgentCas(store, _time);
        Assert.Null(authorities.Newest);
        AgentCaRecord first = AgentCa.Create(Id, _time.GetUtcNow());
        using X509Certificate2 signed = Sign(new AgentCa(first), Request());
        Assert.False(authorities.Trust(signed));
        Add(1, first);
        Assert.True(authorities.Trust(signed));

        // The next one takes over, and what the first has signed stays good.
        Add(2, AgentCa.Create("5a3d6c0e-0002-4a1d-9b7c-0f6a4f8d2e11", _time.GetUtcNow()));
        Assert.NotEqual(first.Id, authorities.Newest!.Record.Id);
        Assert.True(authorities.Trust(signed));
        using X509Certificate2 next = Sign(authorities.Newest, Request());
        Assert.True(authorities.Trust(next));
        _time.Advance(TimeSpan.FromHours(73));
        Assert.False(authorities.Trust(signed));

        void Add(ulong index, AgentCaRecord authority)
        {
            store.Apply(index, new AgentCaCommand(authority));
            store.Publish();
        }
    }

    /// <summary>An archive of Consul holds the authority of its service mesh, which signs for services.</summary>
    [Fact]
    public void An_authority_of_a_service_mesh_is_not_trusted()
    {
        var store = new StateStore();
        AgentCaRecord authority = AgentCa.Create(Id, _time.GetUtcNow());
        store.Apply(1, new AgentCaCommand(authority with { Id = "07:80:c8" }));
        store.Publish();
        var authorities = new AgentCas(store, _time);
        using X509Certificate2 signed = Sign(new AgentCa(authority), Request());
        Assert.Null(authorities.Newest);
        Assert.False(authorities.Trust(signed));
    }

    [Fact]
    public void An_authority_is_replaced_in_the_middle_of_its_life()
    {
        var authority = new AgentCa(AgentCa.Create(Id, _time.GetUtcNow()));
        Assert.True(authority.IsYoung(_time.GetUtcNow().AddDays(1800)));
        Assert.False(authority.IsYoung(_time.GetUtcNow().AddDays(1830)));
    }

    [Fact]
    public async Task A_leader_makes_one_authority_and_keeps_it_through_a_restore()
    {
        var log = new StoreLog();
        var authorities = new AgentCas(log.Store, _time);
        using var stop = new CancellationTokenSource();
        Task keeping = new AgentCaReconciler(authorities, log, _time).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => _time.Armed > 0, "the leader has looked");
        AgentCaRecord made = Assert.Single(log.Store.Current.AgentCas().Authorities);
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.Single(log.Applied);

        log.Replace(new StateStore().Current);
        Assert.Null(authorities.Newest);
        _time.Advance(TimeSpan.FromSeconds(1));
        await Eventually.TrueAsync(() => authorities.Newest is not null, "the authority is back");
        Assert.Equal((made.Id, made.Certificate, made.Key), (authorities.Newest!.Record.Id, authorities.Newest.Record.Certificate, authorities.Newest.Record.Key));
        await stop.EndAsync(keeping);
        Assert.Equal(2, log.Applied.Count);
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

        using X509Certificate2 signed = Sign(new AgentCa(AgentCa.Create(Id, _time.GetUtcNow())), request);

        Assert.Equal(-1, signed.RawData.AsSpan().IndexOf("smuggled"u8));
    }

    private SignRequest Request(params string[] names) => new()
    {
        Node = "node 1",
        Datacenter = "dc1",
        Request = ByteString.CopyFrom(new CertificateRequest("CN=ignored", _key, HashAlgorithmName.SHA256).CreateSigningRequest()),
        Names = { "localhost", names },
        Addresses = { "127.0.0.1", "::1" },
    };

    private X509Certificate2 Sign(AgentCa authority, SignRequest request)
    {
        CertificateSigningRequest? wish = CertificateSigningRequest.TryRead(request, "dc1", out string error);
        Assert.True(wish is not null, error);
        string? signed = authority.TrySign(wish, _time.GetUtcNow(), out error);
        Assert.True(signed is not null, error);
        return X509Certificate2.CreateFromPem(signed);
    }
}
