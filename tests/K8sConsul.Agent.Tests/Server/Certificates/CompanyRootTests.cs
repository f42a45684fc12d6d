using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.Mesh;
using K8sConsul.Server.Certificates;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Certificates;

/// <summary>A mesh whose root is an intermediate of a company's CA, and the trial before a new CA becomes active.</summary>
public sealed class CompanyRootTests : IDisposable
{
    private const int DnsName = 2;
    private const int UriName = 6;

    private readonly ManualTime _time = new();
    private readonly CaDatacenter _dc1;
    private readonly CaDatacenter _dc2;
    private readonly SuppliedCa _company;

    public CompanyRootTests()
    {
        _dc1 = new CaDatacenter(_time);
        _dc2 = new CaDatacenter(_time, _dc1);
        _company = SuppliedCa.Create("company", parent: null, Yesterday);
    }

    public enum Fault
    {
        Expired,
        NotValidYet,
        NoCa,
        MayNotSignCertificates,
        OnlyForServers,
        OnlyForClients,
        OtherUris,
        OtherHosts,
        NoLocalhost,
    }

    public static MatrixTheoryData<Fault, bool> Faults => new(Enum.GetValues<Fault>(), [true, false]);

    private DateTimeOffset Yesterday => _time.GetUtcNow().AddDays(-1);

    public void Dispose()
    {
        _dc1.Dispose();
        _dc2.Dispose();
    }

    [Fact]
    public async Task All_datacenters_trust_the_intermediate_and_neither_its_parent_nor_a_sibling()
    {
        await _dc1.ConfigureAsync(Intermediate("mesh").Config);
        await _dc2.LeafAsync();

        foreach (CaDatacenter dc in new[] { _dc1, _dc2 })
        {
            Assert.True(dc.Verifies(await _dc1.LeafAsync()) && dc.Verifies(await _dc2.LeafAsync()) && dc.Admits(dc.AgentCertificate()));
            await AssertCompanyIsNotTrustedAsync(dc);
        }
    }

    [Fact]
    public async Task A_rotation_to_another_intermediate_is_cross_signed_and_its_leaves_outlast_the_old_root()
    {
        await _dc1.ConfigureAsync(Intermediate("first").Config);
        (string old, CaState before) = (await _dc1.LeafAsync(), _dc1.State);

        await _dc1.ConfigureAsync(Intermediate("second").Config);

        Assert.True(_dc1.Verifies(old) && _dc1.Verifies(await _dc1.LeafAsync(), before) && _dc1.Verifies(await _dc2.LeafAsync(), before));
        _time.Advance(TimeSpan.FromHours(143));
        string late = await _dc1.LeafAsync();

        // First the old root is removed, and then the cross-signed certificate in the leaf's chain expires.
        foreach (int hours in new[] { 1, 30 })
        {
            _time.Advance(TimeSpan.FromHours(hours));
            await _dc1.ReconcileAsync();
            Assert.Single(_dc1.State.Roots);
            Assert.True(_dc1.Verifies(late));
        }
    }

    [Fact]
    public async Task A_root_that_is_issued_again_for_its_key_needs_no_cross_signature()
    {
        X509Extension[] noCaBelow = [X509BasicConstraintsExtension.CreateForCertificateAuthority(0)];
        SuppliedCa first = Intermediate("mesh", noCaBelow);
        await _dc1.ConfigureAsync(first.Config);
        CaState before = _dc1.State;

        await _dc1.ConfigureAsync(SuppliedCa.Create("mesh", _company, Yesterday, noCaBelow, first.Key).Config);

        string leaf = await _dc1.LeafAsync();
        Assert.NotEqual(before.ActiveRoot!.Id, _dc1.State.ActiveRoot!.Id);
        Assert.Single(CaCertificates.Parse(leaf));
        Assert.True(_dc1.Verifies(leaf, before) && _dc1.Verifies(leaf));
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public async Task A_root_whose_leaves_would_be_refused_does_not_become_active(Fault fault, bool isSelfSigned)
    {
        await _dc1.LeafAsync();
        CaState before = _dc1.State;
        (SuppliedCa root, string reason) = Faulty(fault, isSelfSigned ? null : _company);

        foreach (bool force in new[] { false, true })
        {
            Assert.Contains(reason, await RefusalAsync(() => _dc1.ConfigureAsync(root.Config, force)), StringComparison.Ordinal);
        }

        Assert.Same(before, _dc1.State);
    }

    [Fact]
    public async Task Constraints_that_the_mesh_meets_are_accepted()
    {
        X509Extension constraints = Permitting((UriName, ".consul"), (DnsName, "consul"), (DnsName, "localhost"));
        await _dc1.ConfigureAsync(Intermediate("mesh", constraints).Config);

        Assert.True(_dc1.Verifies(await _dc1.LeafAsync()) && _dc1.Verifies(await _dc2.LeafAsync()) && _dc1.Admits(_dc1.AgentCertificate()));
    }

    [Fact]
    public async Task A_rotation_is_refused_if_the_constraints_exclude_a_host_of_an_ingress_gateway()
    {
        var gateway = new IngressGatewayEntry
        {
            Name = "edge",
            Tls = new() { Enabled = true },
            Listeners = [new() { Port = 443, Protocol = "http", Services = [new() { Name = "shop", Hosts = ["shop.example"] }] }],
        };
        _dc1.Log.Apply(new ConfigEntryCommand([new(gateway)]));
        await _dc1.LeafAsync();
        (int, string)[] usual = [(UriName, ".consul"), (DnsName, "consul"), (DnsName, "localhost")];

        string refusal = await RefusalAsync(() => _dc1.ConfigureAsync(Intermediate("narrow", Permitting(usual)).Config));
        await _dc1.ConfigureAsync(Intermediate("wide", Permitting([.. usual, (DnsName, "example")])).Config);

        Assert.Contains("ingress gateway \"edge\"", refusal, StringComparison.Ordinal);
        Assert.True(_dc1.Verifies(await _dc1.LeafAsync("edge")));
    }

    [Fact]
    public async Task A_path_length_of_zero_allows_neither_a_secondary_nor_cross_signing()
    {
        await _dc1.ConfigureAsync(Intermediate("mesh", X509BasicConstraintsExtension.CreateForCertificateAuthority(0)).Config);
        Assert.True(_dc1.Verifies(await _dc1.LeafAsync()));

        Assert.Contains("path length constraint", await RefusalAsync(() => _dc2.LeafAsync()), StringComparison.Ordinal);
        Assert.False(_dc2.State.IsInitialized);
        Assert.Contains("cannot cross-sign", await RefusalAsync(() => _dc1.ConfigureAsync("{}")), StringComparison.Ordinal);

        await _dc1.ConfigureAsync("{}", force: true);
        Assert.Single(CaCertificates.Parse(await _dc1.LeafAsync()));
    }

    [Theory]
    [InlineData("2.1.0", "connect-proxy", MemberStatus.Alive, true)]
    [InlineData("", "ingress-gateway", MemberStatus.Alive, true)]
    [InlineData("2.1.0", "", MemberStatus.Alive, false)]
    [InlineData("2.1.0", "connect-proxy", MemberStatus.Left, false)]
    [InlineData("2.2.0", "connect-proxy", MemberStatus.Alive, false)]
    [InlineData("2.10.0-rc1", "connect-proxy", MemberStatus.Alive, false)]
    public async Task A_rotation_waits_for_older_agents_with_proxies(string release, string kind, MemberStatus status, bool isRefused)
    {
        _dc1.Members.Add(new Member
        {
            Name = "n7",
            Address = new MemberAddress(IPAddress.Loopback, 8301),
            Status = status,
            Tags = GossipTags.Empty.Add(ConsulTags.ReleaseTag, release),
        });
        _dc1.Log.Apply(new RegisterCommand
        {
            Node = new NodeRecord { Node = "n7", Address = "127.0.0.1" },
            Service = new ServiceRecord { Node = "n7", Id = "p", Service = "p", Kind = kind },
        });
        await _dc1.LeafAsync();
        await _dc1.ConfigureAsync(SuppliedCa.Create("self-signed", parent: null, Yesterday).Config);
        SuppliedCa mesh = Intermediate("mesh");

        if (isRefused)
        {
            Assert.Contains("n7; first upgrade", await RefusalAsync(() => _dc1.ConfigureAsync(mesh.Config)), StringComparison.Ordinal);
        }

        await _dc1.ConfigureAsync(mesh.Config, force: isRefused);
        Assert.Equal(mesh.Certificate, _dc1.State.ActiveRoot!.RootCert);
    }

    /// <summary>HashiCorp's Consul stores whole chains, and release 2.1 stored the parent as an intermediate.</summary>
    [Fact]
    public async Task A_parent_in_stored_records_is_not_published_and_the_CA_keeps_its_key()
    {
        SuppliedCa mesh = Intermediate("mesh");
        await _dc1.ConfigureAsync(mesh.Config);
        CaRecords records = _dc1.State.Records;
        string chain = mesh.Certificate + _company.Certificate;
        string below = SuppliedCa.Create("below", mesh, Yesterday).Certificate;
        string parent = _company.Certificate;
        CaRootRecord root = records.Roots[0] with { RootCert = chain, IntermediateCerts = [parent, below + parent] };
        AgentCaRecord key = records.Keys[0] with { Certificate = chain };
        _dc1.Log.Apply(new CaSetCommand(records with { Roots = [root], Keys = [key] }, _dc1.State.Index));

        await _dc2.LeafAsync();

        await AssertCompanyIsNotTrustedAsync(_dc1);
        await AssertCompanyIsNotTrustedAsync(_dc2);
        Assert.Equal([below], _dc1.State.ActiveRoot!.IntermediateCerts);
        await _dc1.SendAsync("PUT", "configuration", await _dc1.SendAsync("GET", "configuration"));
        Assert.Equal(mesh.Certificate, Assert.Single(_dc1.State.Records.Roots).RootCert);
        Assert.True(_dc2.Verifies(await _dc1.LeafAsync()));
    }

    private static async Task<string> RefusalAsync(Func<Task> request) => (await Assert.ThrowsAsync<ApiRefusedException>(request)).Message;

    /// <summary>Name constraints with permitted subtrees (RFC 5280, section 4.2.1.10).</summary>
    private static X509Extension Permitting(params (int Type, string Name)[] names)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        using (writer.PushSequence(new Asn1Tag(TagClass.ContextSpecific, 0)))
        {
            foreach ((int type, string name) in names)
            {
                using (writer.PushSequence())
                {
                    writer.WriteCharacterString(UniversalTagNumber.IA5String, name, new Asn1Tag(TagClass.ContextSpecific, type));
                }
            }
        }

        return new X509Extension("2.5.29.30", writer.Encode(), critical: true);
    }

    private static X509EnhancedKeyUsageExtension OnlyFor(string usage) => new([new Oid(usage)], critical: false);

    private SuppliedCa Intermediate(string name, params X509Extension[] extensions) =>
        SuppliedCa.Create(name, _company, Yesterday, extensions);

    private (SuppliedCa Root, string Reason) Faulty(Fault fault, SuppliedCa? parent)
    {
        return fault switch
        {
            Fault.Expired => (SuppliedCa.Create("mesh", parent, Yesterday.AddYears(-5)), "has expired"),
            Fault.NotValidYet => (SuppliedCa.Create("mesh", parent, Yesterday.AddDays(2)), "not valid yet"),
            Fault.NoCa => (With(X509BasicConstraintsExtension.CreateForEndEntity()), "proxies would refuse"),
            Fault.MayNotSignCertificates =>
                (With(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true)), "proxies would refuse"),
            Fault.OnlyForServers => (With(OnlyFor("1.3.6.1.5.5.7.3.1")), "key usage"),
            Fault.OnlyForClients => (With(OnlyFor("1.3.6.1.5.5.7.3.2")), "key usage"),
            Fault.OtherUris => (With(Permitting((UriName, ".example.com"))), "not authorized to sign for this name"),
            Fault.OtherHosts => (With(Permitting((DnsName, "example.com"))), "not authorized to sign for this name"),
            Fault.NoLocalhost => (With(Permitting((DnsName, "consul"))), "auto_encrypt"),
            _ => throw new ArgumentOutOfRangeException(nameof(fault)),
        };

        SuppliedCa With(X509Extension extension) => SuppliedCa.Create("mesh", parent, Yesterday, [extension]);
    }

    private async Task AssertCompanyIsNotTrustedAsync(CaDatacenter dc)
    {
        DateTimeOffset now = _time.GetUtcNow();
        string published = await dc.SendAsync("GET", "roots", query: "pem=true") + dc.State.AgentIssuers(now);
        Assert.DoesNotContain(CaCertificates.Parse(published), static one => one.Subject == "CN=company");
        Assert.False(dc.Verifies(Intermediate("sibling").SignLeaf(dc.State.ClusterId, now) + _company.Certificate));
    }
}
