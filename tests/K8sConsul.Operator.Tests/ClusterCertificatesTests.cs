using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s.Models;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests;

public sealed class ClusterCertificatesTests
{
    private static readonly IssuedCertificate s_authority = CertificateAuthority.Create(10, [], DateTimeOffset.UtcNow.AddMinutes(-1));

    [Theory]
    [InlineData("server.dc1.consul", true, false)]
    [InlineData("client.dc1.consul", false, true)]
    [InlineData("consul", true, true)]
    [InlineData("consul.east.svc", true, true)]
    [InlineData("consul-server.east.svc.cluster.local", true, false)]
    [InlineData("consul-server-2.consul-server.east.svc", true, false)]
    [InlineData("localhost", true, true)]
    [InlineData("127.0.0.1", true, true)]
    [InlineData("server.dc2.consul", false, false)]
    [InlineData("consul.west.svc", false, false)]
    public void Certificates_name_whom_programs_ask_for(string name, bool ofServers, bool ofAgents)
    {
        foreach ((bool isServer, bool expected) in new[] { (true, ofServers), (false, ofAgents) })
        {
            using X509Certificate2 certificate = X509Certificate2.CreateFromPem(Issue(isServer).Certificate);
            Assert.Equal(expected, certificate.MatchesHostname(name));
        }
    }

    [Fact]
    public void A_Secret_tells_who_signed_its_certificate_and_whether_the_names_are_still_wanted()
    {
        V1Secret secret = SecretOf(Issue(isServer: true));

        Certificate held = CertificateInUse.Of(secret, ClusterCertificates.Wish(Layout(), isServer: true, 1))!.Certificate;
        Assert.Equal(Assert.Single(held.Trusted), held.Issuer);
        Assert.True(held.HasWantedNames);
        Assert.False(CertificateInUse.Of(secret, ClusterCertificates.Wish(Layout("dc2"), isServer: true, 1))!.Certificate.HasWantedNames);

        secret.Data["tls.crt"] = "damaged"u8.ToArray();
        Assert.Null(CertificateInUse.Of(secret, ClusterCertificates.Wish(Layout(), isServer: true, 1)));
    }

    /// <summary>Otherwise they would be issued again and again.</summary>
    [Theory]
    [InlineData("dc_1", "Example.COM")]
    [InlineData("east-1", "a_b.xn--bcher-kva.example.")]
    public void Names_are_recognised_however_they_are_written(string datacenter, string domain)
    {
        ClusterLayout layout = Layout(datacenter);
        layout.Cluster.Spec.Domain = domain;
        CertificateWish wish = ClusterCertificates.Wish(layout, isServer: true, 1);
        using CertificateAuthority authority = CertificateAuthority.TryOpen(s_authority.Certificate, s_authority.Key, out string error)!;
        IssuedCertificate issued = authority.TryIssue(wish, DateTimeOffset.UtcNow, out error)!;
        Assert.True(CertificateInUse.Of(SecretOf(issued), wish)!.Certificate.HasWantedNames);
    }

    /// <summary>Anything new in the objects of such a cluster would restart it when the operator is upgraded.</summary>
    [Fact]
    public void A_cluster_without_TLS_has_no_trace_of_it()
    {
        ClusterLayout layout = Layout();
        DesiredObject[] all =
        [
            ServerObjects.Configuration(layout, 3), ServerObjects.Service(layout), ServerObjects.StatefulSet(layout, "image", 3, null),
            AgentObjects.Configuration(layout), AgentObjects.DaemonSet(layout, "image", null), SharedObjects.Http(layout),
        ];
        Assert.All(all, made => Assert.DoesNotMatch("tls|https|8501|-cert|verify", made.Json()));
    }

    [Theory]
    [InlineData(TlsStage.Certificates, false, false)]
    [InlineData(TlsStage.VerifyOutgoing, true, false)]
    [InlineData(TlsStage.VerifyIncoming, true, true)]
    public void Each_stage_asks_for_more(TlsStage stage, bool outgoing, bool incoming)
    {
        var file = AgentConfiguration.Server(Layout() with { Tls = stage }, expected: null);
        Assert.Equal("/consul/tls/tls.crt", (string?)file["cert_file"]);
        Assert.Equal(outgoing, file.ContainsKey("verify_server_hostname"));
        Assert.Equal(incoming, file.ContainsKey("verify_incoming_rpc"));
    }

    [Theory]
    [InlineData(TlsStage.Off, "http:8500")]
    [InlineData(TlsStage.Certificates, "http:8500 https:8501")]
    [InlineData(TlsStage.VerifyOutgoing, "http:8500 https:8501")]
    [InlineData(TlsStage.VerifyIncoming, "https:8501")]
    public void HTTP_ends_with_the_last_stage(TlsStage stage, string expected)
    {
        ClusterLayout layout = Layout() with { Tls = stage };
        layout.Cluster.Spec.Tls = new TlsSpec { Mode = "auto", HttpsOnly = true };
        Assert.Equal(expected, string.Join(' ', ClusterCertificates.ApiPorts(layout.ServersTls).Select(port => $"{port.Name}:{port.Number}")));
    }

    private static V1Secret SecretOf(IssuedCertificate issued) => new()
    {
        Data = new Dictionary<string, byte[]>
        {
            ["ca.crt"] = Encoding.ASCII.GetBytes(s_authority.Certificate),
            ["tls.crt"] = Encoding.ASCII.GetBytes(issued.Certificate),
            ["tls.key"] = Encoding.ASCII.GetBytes(issued.Key),
        },
    };

    private static IssuedCertificate Issue(bool isServer)
    {
        using CertificateAuthority authority = CertificateAuthority.TryOpen(s_authority.Certificate, s_authority.Key, out string error)!;
        return authority.TryIssue(ClusterCertificates.Wish(Layout(), isServer, 1), DateTimeOffset.UtcNow, out error) ?? throw new InvalidOperationException(error);
    }

    private static ClusterLayout Layout(string datacenter = "dc1") => new(
        new ConsulCluster { Metadata = new V1ObjectMeta { Name = "consul", NamespaceProperty = "east", Uid = "1" }, Spec = new ConsulClusterSpec { Datacenter = datacenter } },
        "consul");
}
