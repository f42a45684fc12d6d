using System.Security.Cryptography.X509Certificates;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Agent.Tls;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Server.Rpc;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Tests.Tls;

/// <summary>A client agent that knows only the first CA, and a server whose CA has changed twice since.</summary>
public sealed class FollowedCaTests : IDisposable
{
    private const string Follows = "auto_encrypt { tls = true follow_ca = true } verify_server_hostname = true";

    private static readonly DateTimeOffset _start = DateTimeOffset.UtcNow.AddDays(-1);

    private readonly IssuedCertificate _first = CertificateAuthority.Create(100, [], _start);
    private readonly IssuedCertificate _second = CertificateAuthority.Create(100, [], _start);
    private readonly IssuedCertificate _third = CertificateAuthority.Create(100, [], _start);
    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-").FullName;
    private readonly SigningFixture _fixture = new();

    public FollowedCaTests() => Write("client-ca.pem", _first.Certificate);

    private string Stored => Path.Combine(_folder, FollowedCas.FileName);

    public void Dispose()
    {
        _fixture.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task The_client_trusts_only_the_present_CA_also_after_a_restart_until_its_own_file_changes()
    {
        await using OurAgent server = await StartServerAsync(_third.Certificate);

        AgentContext client = await RenewAsync(server, Follows);

        Assert.Equal(_third.Certificate, TrustedBy(client.Tls));
        await CallAsync(client.Tls);
        Assert.Equal(_third.Certificate, TrustedBy(Prepare(Follows).Tls));
        Assert.Equal(_first.Certificate, TrustedBy(Prepare("auto_encrypt { tls = true }").Tls));
        Write("client-ca.pem", _second.Certificate);
        Assert.Equal(_second.Certificate, TrustedBy(Prepare(Follows).Tls));
    }

    [Fact]
    public void A_CA_that_the_client_gets_before_its_servers_stays_until_they_have_an_unknown_one()
    {
        Write("client-ca.pem", _first.Certificate + _second.Certificate);
        AgentTls tls = Prepare(Follows).Tls;
        string both = TrustedBy(tls);

        // The servers get the new CA one after the other.
        Assert.False(Follow(_first));
        Assert.False(Follow(_first, _second));
        Assert.False(Follow(_first));
        Assert.Equal((both, both), (TrustedBy(tls), TrustedBy(Prepare(Follows).Tls)));

        Assert.True(Follow(_second, _third));
        Assert.True(Follow(_second));
        Assert.Equal(_second.Certificate, TrustedBy(tls));

        bool Follow(params IssuedCertificate[] cas) => tls.Follow([.. cas.Select(ca => X509Certificate2.CreateFromPem(ca.Certificate))]);
    }

    [Theory]
    [InlineData("the client does not follow")]
    [InlineData("the server's CAs do not verify that server")]
    [InlineData("the server's CAs do not fit into a message")]
    [InlineData("the file cannot be written")]
    public async Task The_client_keeps_its_CA_and_works(string reason)
    {
        string others = string.Concat(Enumerable.Range(0, 20).Select(static _ => CertificateAuthority.Create(1, [], _start).Certificate));
        await using OurAgent server = await StartServerAsync(reason switch
        {
            "the server's CAs do not verify that server" => CertificateAuthority.Create(100, [], _start).Certificate,
            "the server's CAs do not fit into a message" => _third.Certificate + others,
            _ => _third.Certificate,
        });
        if (reason == "the file cannot be written")
        {
            Directory.CreateDirectory(Stored);
        }

        AgentContext client = await RenewAsync(server, reason == "the client does not follow" ? "auto_encrypt { tls = true }" : Follows);

        Assert.Equal(_first.Certificate, TrustedBy(client.Tls));
        Assert.False(File.Exists(Stored));
        await CallAsync(client.Tls);
    }

    [Fact]
    public async Task A_server_that_sends_links_to_former_CAs_does_not_trust_them()
    {
        await using OurAgent server = await StartServerAsync(_third.Certificate);

        await CallAsync(AgentWith(ServerCertificateOf(_third)));
        await Assert.ThrowsAsync<global::Grpc.Core.RpcException>(() => CallAsync(AgentWith(ServerCertificateOf(_second))));

        AgentTls AgentWith(IssuedCertificate pair) => Prepare(
            $"verify_server_hostname = true cert_file = \"{Write("own.pem", pair.Certificate)}\" "
            + $"key_file = \"{Write("own.key", pair.Key)}\"").Tls;
    }

    [Theory]
    [InlineData("auto_encrypt { tls = true follow_ca = true }")]
    [InlineData("auto_encrypt { follow_ca = true } verify_server_hostname = true")]
    public void Following_needs_verified_servers(string settings) =>
        Assert.Contains("follow_ca needs auto_encrypt.tls and verify_server_hostname", Load(settings).Error, StringComparison.Ordinal);

    private static IssuedCertificate ServerCertificateOf(IssuedCertificate ca)
    {
        using CertificateAuthority signer = CertificateAuthority.TryOpen(ca.Certificate, ca.Key, out _)!;
        return signer.TryIssue(new CertificateWish("server.dc1.consul", ["server.dc1.consul"], [], [], 90), _start, out _)!;
    }

    private static string Link(IssuedCertificate former, IssuedCertificate next)
    {
        using CertificateAuthority signer = CertificateAuthority.TryOpen(former.Certificate, former.Key, out _)!;
        using var successor = X509Certificate2.CreateFromPem(next.Certificate);
        using X509Certificate2 link = signer.CrossSign(successor);
        return link.ExportCertificatePem() + "\n";
    }

    private static string TrustedBy(AgentTls tls) => FollowedCas.ToPem(tls.RpcClient("dc1").CertificateChainPolicy!.CustomTrustStore);

    private async Task CallAsync(AgentTls tls)
    {
        using var pool = new RpcPool(StoppedClock.Instance, tls, "dc1");
        await _fixture.CallAsync(pool);
    }

    private Task<OurAgent> StartServerAsync(string cas)
    {
        IssuedCertificate own = ServerCertificateOf(_third);
        string chain = own.Certificate + Link(_second, _third) + Link(_first, _second);
        return _fixture.StartServerAsync(
            $$"""
            auto_encrypt { allow_tls = true }
            verify_incoming_rpc = true
            verify_server_hostname = true
            ca_file = "{{Write("server-ca.pem", cas)}}"
            cert_file = "{{Write("server.pem", chain)}}"
            key_file = "{{Write("server.key", own.Key)}}"
            """);
    }

    /// <summary>Starts a client, and returns it when it has its first certificate.</summary>
    private async Task<AgentContext> RenewAsync(OurAgent server, string settings)
    {
        AgentContext client = _fixture.Client(Prepare(settings), TimeProvider.System);
        LoopPart part = await _fixture.StartRenewalAsync(client);
        await server.UntilAsync("the client has a certificate", () => Task.FromResult(!client.Tls.AwaitsCertificate));
        await part.StopAsync();
        return client;
    }

    private PreparedSettings Prepare(string settings) => Preparation.ForStart(Load(settings), static _ => null);

    private ConfigOutcome Load(string settings)
    {
        string common = $"data_dir = \"{_folder}\" bind_addr = \"127.0.0.1\" ca_file = \"{Path.Combine(_folder, "client-ca.pem")}\"";
        return new ConfigLoader(ConfigHost.System()).Load(new ConfigInputs { HclFragments = [common, "node_name = \"n2\"", settings] });
    }

    private string Write(string name, string content)
    {
        string path = Path.Combine(_folder, name);
        File.WriteAllText(path, content);
        return path;
    }
}
