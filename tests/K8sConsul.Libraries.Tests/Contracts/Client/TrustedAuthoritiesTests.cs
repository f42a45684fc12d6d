using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Contracts.Tests.Client;

public sealed class TrustedAuthoritiesTests
{
    private const string Unknown = "x509: certificate signed by unknown authority";
    private const string Expired = "x509: certificate has expired or is not yet valid";

    private readonly PkiNode _company = PkiNode.Root("company");

    [Fact]
    public void An_intermediate_vouches_only_for_what_is_below_it()
    {
        PkiNode mesh = _company.Ca("mesh");
        PkiNode below = mesh.Ca("below");
        PkiNode sibling = _company.Ca("sibling");
        PkiNode namesake = _company.Ca("mesh");
        TrustedAuthorities trusted = PkiNode.Trust(mesh);

        Assert.Null(ErrorOf(trusted, mesh.Leaf()));
        Assert.Null(ErrorOf(trusted, below.Leaf(), below, mesh, _company));
        Assert.Equal(Unknown, ErrorOf(trusted, sibling.Leaf(), sibling, mesh, _company));
        Assert.Equal(Unknown, ErrorOf(trusted, namesake.Leaf(), namesake, _company));
        Assert.Equal(Unknown, ErrorOf(trusted, namesake.Leaf()));
        Assert.Equal(Unknown, ErrorOf(trusted, _company.Leaf(), _company));
    }

    [Fact]
    public void Certificates_above_the_anchor_do_not_count()
    {
        PkiNode expiredRoot = PkiNode.Root("company", days: -1);
        PkiNode mesh = expiredRoot.Ca("mesh");

        Assert.Null(ErrorOf(PkiNode.Trust(mesh), mesh.Leaf(), mesh, expiredRoot));
        Assert.Null(ErrorOf(PkiNode.Trust(expiredRoot, mesh), mesh.Leaf()));
        Assert.Equal(Expired, ErrorOf(PkiNode.Trust(expiredRoot), mesh.Leaf(), mesh));
    }

    [Fact]
    public void An_anchor_must_be_current_and_a_CA()
    {
        PkiNode expired = _company.Ca("mesh", days: -1);
        PkiNode leaf = _company.Leaf();

        Assert.Equal(Expired, ErrorOf(PkiNode.Trust(expired), expired.Leaf()));
        Assert.Equal(Expired, ErrorOf(PkiNode.Trust(expired), expired.Leaf(), _company));
        Assert.Null(PkiNode.Trust(expired).FindError(expired.Leaf().Certificate, [], PkiNode.Now.AddDays(-2)));
        Assert.Equal("x509: certificate is not authorized to sign other certificates", ErrorOf(PkiNode.Trust(leaf), leaf.Ca("below")));
    }

    [Fact]
    public void An_exceeded_path_length_is_named()
    {
        const string TooLong = "x509: too many intermediates for path length constraint: a CA of the chain allows 1 below it";
        PkiNode mesh = _company.Ca("mesh", pathLength: 1);
        PkiNode first = mesh.Ca("first");
        PkiNode second = first.Ca("second");

        Assert.Null(ErrorOf(PkiNode.Trust(mesh), first.Leaf(), first));
        Assert.Null(ErrorOf(PkiNode.Trust(first), second.Leaf(), second, first, mesh, _company));
        Assert.Equal(TooLong, ErrorOf(PkiNode.Trust(mesh), second.Leaf(), second, first));
        Assert.Equal(TooLong, ErrorOf(PkiNode.Trust(_company), second.Leaf(), second, first, mesh));
    }

    [Fact]
    public void An_expired_anchor_does_not_hide_a_path_to_another()
    {
        PkiNode expired = _company.Ca("issuer", days: -1);
        PkiNode renewed = _company.CrossSign(expired);
        PkiNode leaf = expired.Leaf();

        Assert.Null(ErrorOf(PkiNode.Trust(expired, _company), leaf, renewed));
        Assert.Null(ErrorOf(PkiNode.Trust(expired, renewed), leaf, expired));
        Assert.Equal(Expired, ErrorOf(PkiNode.Trust(expired, _company), leaf, expired));
        Assert.Equal(Expired, ErrorOf(PkiNode.Trust(expired, _company), leaf));
        Assert.NotNull(ErrorOf(PkiNode.Trust(expired), leaf, renewed, _company));
    }

    [Fact]
    public void Mutual_TLS_needs_both_usages()
    {
        PkiNode mesh = _company.Ca("mesh");
        PkiNode server = mesh.Leaf(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1")], critical: false));

        Assert.Null(PkiNode.Trust(mesh).FindMutualTlsError(mesh.Leaf().Certificate, [], PkiNode.Now));
        Assert.Contains("key usage", PkiNode.Trust(mesh).FindMutualTlsError(server.Certificate, [], PkiNode.Now));
    }

    [Fact]
    public async Task A_missing_issuer_is_downloaded_only_for_the_roots_of_the_system()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        string[] urls = [$"http://{listener.LocalEndpoint}/issuer.crt"];
        PkiNode leaf = _company.Ca("issuer").Leaf(new X509AuthorityInformationAccessExtension(urls, urls));

        Assert.Equal(Unknown, ErrorOf(PkiNode.Trust(_company), leaf));
        Assert.Equal(Unknown, ErrorOf(TrustedAuthorities.OfflineSystemRoots, leaf));
        Assert.False(listener.Pending());

        Task<string?> verifying = Task.Run(() => ErrorOf(TrustedAuthorities.SystemRoots, leaf));
        using (TcpClient client = await listener.AcceptTcpClientAsync().InTimeAsync())
        {
            listener.Stop();
            using var request = new StreamReader(client.GetStream());
            Assert.StartsWith("GET /issuer.crt ", await request.ReadLineAsync().InTimeAsync());
        }

        Assert.Equal(Unknown, await verifying.InTimeAsync());
    }

    private static string? ErrorOf(TrustedAuthorities trusted, PkiNode leaf, params PkiNode[] sent) =>
        trusted.FindError(leaf.Certificate, sent.Select(node => node.Certificate), PkiNode.Now);
}
