using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Operator.Tests.Reconciliation;

/// <summary>Certificates from the operator and from users. <see cref="SimulatedNodes"/> checks that members trust each other.</summary>
[CiTier]
public sealed class CertificateSourceTests
{
    private const string FromSecrets = "tls: {mode: secret, serverSecretName: servers, agentSecretName: agents}";
    private const string ServerName = "server.dc1.consul";
    private const string AgentName = "client.dc1.consul";

    private static readonly DateTimeOffset Start = DateTimeOffset.UtcNow.AddDays(-2);

    private readonly IssuedCertificate _ca = CertificateAuthority.Create(1000, [], Start);

    [Fact]
    [FullTier(Part.Controllers)]
    public async Task A_running_cluster_changes_to_the_users_certificates_renews_them_and_changes_back()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("tls: {mode: auto}, servers: {replicas: 1}");
        string generated = await cluster.SecretEntryAsync("consul-ca-cert", "tls.crt");
        await StoreAsync(cluster, "servers", Issue(_ca, [ServerName]));
        await StoreAsync(cluster, "agents", Issue(_ca, [AgentName]));
        await cluster.ChangeAndSettleAsync(FromSecrets);
        Assert.Equal(_ca.Certificate, await cluster.SecretEntryAsync("consul-ca-cert", "tls.crt"));

        int starts = cluster.Nodes.ServerStarts;
        IssuedCertificate renewed = Issue(_ca, [ServerName]);
        await StoreAsync(cluster, "servers", renewed);
        await cluster.SettleAsync();
        using var certificate = X509Certificate2.CreateFromPem(renewed.Certificate);
        Assert.Contains(certificate.GetCertHashString(HashAlgorithmName.SHA256), cluster.Consul.Certificates.Values);
        Assert.Equal(starts, cluster.Nodes.ServerStarts);

        await cluster.ChangeAndSettleAsync("tls: {mode: auto}");
        Assert.Equal(generated, await cluster.SecretEntryAsync("consul-ca-cert", "tls.crt"));
        await cluster.AssertReportsAsync("UnusedField", "tls.mode: secret");
    }

    [Fact]
    public async Task An_unusable_certificate_is_reported_and_reaches_no_pod()
    {
        using TestCluster cluster = await TestCluster.CreateAsync(FromSecrets);
        IssuedCertificate good = Issue(_ca, [AgentName]);
        await StoreAsync(cluster, "servers", Issue(_ca, [ServerName]));
        await StoreAsync(cluster, "agents", good);
        await cluster.SettleAsync();

        (IssuedCertificate Pair, string Cause)[] cases =
        [
            (Issue(_ca, ["other"]), "needs the DNS name " + AgentName),
            (Issue(_ca, [AgentName, ServerName]), "could act as a server"),
            (Issue(_ca, [AgentName], days: 1), "has expired"),
            (Issue(_ca, [AgentName], usages: [new Oid("1.3.6.1.5.5.7.3.1")]), "incompatible key usage"),
            (Issue(CertificateAuthority.Create(1000, [], Start), [AgentName]), "unknown authority"),
            (good with { Key = _ca.Key }, "key"),
            (good with { Certificate = "text" }, "PEM"),
        ];
        foreach ((IssuedCertificate pair, string cause) in cases)
        {
            await StoreAsync(cluster, "agents", pair);
            await cluster.RunAsync(1);
            await cluster.AssertReportsAsync("InvalidCertificate", cause);
            Assert.Equal(good.Certificate, await cluster.SecretEntryAsync("consul-client-cert", "tls.crt"));
        }
    }

    [Fact]
    [FullTier(Part.Controllers)]
    public async Task The_users_CA_issues_certificates_with_the_extra_names()
    {
        using TestCluster cluster = await TestCluster.CreateAsync(
            "tls: {mode: secret, caCert: {secretName: consul-ca-cert}, caKey: {secretName: consul-ca-key, secretKey: k}}");
        IssuedCertificate justCreated = CertificateAuthority.Create(1000, [], cluster.Time.GetUtcNow());
        await cluster.SetSecretAsync("consul-ca-cert", ("tls.crt", justCreated.Certificate));
        await cluster.SetSecretAsync("consul-ca-key", ("k", justCreated.Key));
        await cluster.SettleAsync();
        await cluster.ChangeAndSettleAsync("clusterDomain: corp, tls: {extraDnsNames: [a.example], extraIpAddresses: ['2001:db8::1']}");

        using var certificate = X509Certificate2.CreateFromPem(await cluster.SecretEntryAsync("consul-server-cert", "tls.crt"));
        string[] names = ["a.example", "2001:db8::1", $"consul.{cluster.Namespace}.svc.corp"];
        Assert.All(names, name => Assert.True(certificate.MatchesHostname(name), name));
        Assert.Equal(3, cluster.Nodes.ServerStarts);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    [FullTier(Part.Controllers)]
    public async Task The_generated_CA_is_replaced_on_request_or_when_it_is_lost(bool isLost, int starts)
    {
        using TestCluster cluster = await TestCluster.RunningAsync("tls: {mode: auto}, servers: {replicas: 1}");
        string former = await cluster.SecretEntryAsync("consul-ca-cert", "tls.crt");
        await (isLost ? cluster.DeleteAsync(KubeResources.Secrets, "consul-ca-key") : cluster.AnnotateAsync("rotate-authority", "now"));
        await cluster.SettleAsync();

        Assert.DoesNotContain(former, await cluster.SecretEntryAsync("consul-ca-cert", "tls.crt"), StringComparison.Ordinal);
        Assert.Equal(starts, cluster.Nodes.ServerStarts);
    }

    [Fact]
    [FullTier(Part.Controllers)]
    public async Task An_agent_on_a_lost_node_does_not_delay_a_new_CA_and_returns_as_a_new_pod()
    {
        const string Lost = """
            status: {podIP: null, podIPs: null, conditions: [{type: Ready, status: "False"}, {type: ContainersReady, status: "True"}]}
            """;
        using TestCluster cluster = await TestCluster.RunningAsync("tls: {mode: auto}, servers: {replicas: 1}");
        string former = await cluster.SecretEntryAsync("consul-ca-cert", "tls.crt");
        string agent = (await cluster.PatchAsync(KubeResources.Pods, "consul-client", Lost, "status")).Metadata.Uid;
        await cluster.Nodes.StepAsync();

        await cluster.AnnotateAsync("rotate-authority", "now");
        await cluster.SettleAsync();

        Assert.DoesNotContain(former, await cluster.SecretEntryAsync("consul-ca-cert", "tls.crt"), StringComparison.Ordinal);
        Assert.NotEqual(agent, (await cluster.GetAsync(KubeResources.Pods, "consul-client")).Metadata.Uid);
    }

    private static IssuedCertificate Issue(IssuedCertificate ca, string[] names, int days = 90, OidCollection? usages = null)
    {
        using CertificateAuthority signer = CertificateAuthority.TryOpen(ca.Certificate, ca.Key, out _)!;
        return signer.TryIssue(new CertificateWish(names[0], names, [], usages ?? [], days), Start, out _)!;
    }

    private Task StoreAsync(TestCluster cluster, string secret, IssuedCertificate pair) =>
        cluster.SetSecretAsync(secret, ("tls.crt", pair.Certificate), ("tls.key", pair.Key), ("ca.crt", _ca.Certificate));
}
