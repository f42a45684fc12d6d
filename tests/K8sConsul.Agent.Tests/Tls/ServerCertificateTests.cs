using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Diagnostics;
using K8sConsul.Agent.Diagnostics.Checks;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Tls;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Server.Settings;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Tls;

/// <summary>Servers with <c>tls.ca_key_file</c>. Handshakes verify by the system's clock, so the clocks here start near it.</summary>
public sealed class ServerCertificateTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-").FullName;
    private readonly DateTimeOffset _now = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());

    public ServerCertificateTests() => Save(NewAuthority());

    private string CaFile => Path.Combine(_folder, "ca.pem");

    private string KeyFile => Path.Combine(_folder, "ca-key.pem");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Two_servers_accept_each_other_and_serve_HTTPS_and_gRPC_with_their_own_certificates()
    {
        AgentTls first = Start(new ManualTime(_now));
        AgentTls second = Start(new ManualTime(_now));

        await AgentTlsTests.ShakeHandsAsync(first.RpcServer(), second.RpcClient("dc1"));

        X509Certificate2 own = CertificateOf(first);
        Assert.NotEqual(own.GetPublicKey(), CertificateOf(second).GetPublicKey());
        Assert.Equal((_now.AddDays(-1), _now.AddDays(89)), (new DateTimeOffset(own.NotBefore), new DateTimeOffset(own.NotAfter)));
        Assert.All(["server.dc1.consul", "localhost", "n1", "127.0.0.1", "10.1.2.3"], name => Assert.True(own.MatchesHostname(name)));
        Assert.Null(first.ReloadGrpc());
        Assert.Equal(own, first.HttpsServer().ServerCertificateContext!.TargetCertificate);
        Assert.Equal(own, first.GrpcServer().ServerCertificateContext!.TargetCertificate);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData((59 * 24) - 1, false)]
    [InlineData(59 * 24, true)]
    [InlineData(400 * 24, true)]
    [InlineData(-1, false)]
    [InlineData(-2, true)]
    [InlineData(-100 * 24, true)]
    public void It_is_renewed_at_the_age_of_60_days_and_when_the_clock_goes_back(int hours, bool isRenewed)
    {
        var time = new ManualTime(_now);
        AgentTls tls = Start(time);
        X509Certificate2 first = CertificateOf(tls);

        time.Suspend(TimeSpan.FromHours(hours));

        Assert.Equal(isRenewed ? time.GetUtcNow().AddDays(-1) : _now.AddDays(-1), new DateTimeOffset(CertificateOf(tls).NotBefore));
        Assert.Equal(isRenewed, first.Thumbprint != CertificateOf(tls).Thumbprint);
    }

    [Theory]
    [InlineData("400 days ago")]
    [InlineData("1970")]
    [InlineData("after the CA's end")]
    public async Task A_server_that_started_at_another_time_is_accepted_as_soon_as_its_clock_is_right(string start)
    {
        var time = new ManualTime(start switch
        {
            "400 days ago" => _now.AddDays(-400),
            "1970" => DateTimeOffset.UnixEpoch,
            _ => _now.AddYears(30),
        });
        AgentTls server = Start(time);
        AgentTls peer = Start(new ManualTime(_now));
        await Assert.ThrowsAsync<AuthenticationException>(() => AgentTlsTests.ShakeHandsAsync(server.RpcServer(), peer.RpcClient("dc1")));

        time.Suspend(_now - time.GetUtcNow());

        await AgentTlsTests.ShakeHandsAsync(server.RpcServer(), peer.RpcClient("dc1"));
        await AgentTlsTests.ShakeHandsAsync(peer.RpcServer(), server.RpcClient("dc1"));
    }

    [Fact]
    public void Through_the_life_of_the_CA_only_its_own_end_is_reported()
    {
        var time = new ManualTime(_now);
        AgentTls tls = Start(time);
        DateTimeOffset end = tls.Validity().Single(static one => one.Kind == CertificateValidity.AgentCa).NotAfter;
        for (; time.GetUtcNow() < end; time.Suspend(TimeSpan.FromDays(3)))
        {
            DateTimeOffset now = time.GetUtcNow();
            IEnumerable<string> reported = tls.Validity()
                .Where(one => CertificateCheck.SeverityOf(one, now) != Severity.Well)
                .Select(static one => one.Kind);
            Assert.Equal(end - now < TimeSpan.FromDays(30) ? [CertificateValidity.AgentCa] : [], reported);
        }
    }

    [Fact]
    public async Task A_reload_replaces_the_CA_in_the_usual_three_steps()
    {
        var time = new ManualTime(_now);
        AgentTls server = Start(time);
        IssuedCertificate next = NewAuthority();
        await File.AppendAllTextAsync(CaFile, next.Certificate);
        Assert.Empty(server.Reload(Prepare().Tls, _now));
        AgentTls behind = Start(time);

        await File.WriteAllTextAsync(KeyFile, next.Key);
        Assert.Empty(server.Reload(Prepare().Tls, _now));

        await AgentTlsTests.ShakeHandsAsync(server.RpcServer(), behind.RpcClient("dc1"));
        Save(next);
        await AgentTlsTests.ShakeHandsAsync(server.RpcServer(), Start(time).RpcClient("dc1"));
        Assert.Equal(next.Key, server.ForJoining().CaKey);
    }

    [Fact]
    public void Names_that_the_CA_must_not_certify_are_left_out()
    {
        Save(NewAuthority("consul", "localhost"));

        X509Certificate2 own = CertificateOf(Start(new ManualTime(_now)));

        Assert.Equal([true, true, false], new[] { "server.dc1.consul", "localhost", "n1" }.Select(name => own.MatchesHostname(name)));
    }

    [Theory]
    [InlineData("another key", "is not the key of a CA that this server trusts: tls: private key does not match")]
    [InlineData("no key", "is not the key of a CA that this server trusts: tls: found a certificate rather than a key")]
    [InlineData("another domain", "its CA cannot sign a certificate for server.dc1.consul")]
    [InlineData("no CA", "its CA cannot sign a certificate for server.dc1.consul")]
    public void The_start_and_both_validations_refuse_a_key_that_cannot_serve(string mistake, string error)
    {
        IssuedCertificate good = NewAuthority();
        using CertificateAuthority signer = CertificateAuthority.TryOpen(good.Certificate, good.Key, out _)!;
        IssuedCertificate bad = mistake switch
        {
            "another key" => good with { Key = NewAuthority().Key },
            "no key" => good with { Key = good.Certificate },
            "another domain" => NewAuthority("example.org"),
            _ => signer.TryIssue(new CertificateWish("leaf", ["leaf"], [], [], Days: 9), _now.AddDays(-1), out _)!,
        };
        Save(bad);

        string refusal = Preparation.FindStartError(Load(), static _ => null)!;

        Assert.Contains(error, refusal, StringComparison.Ordinal);
        Assert.DoesNotContain(bad.Key.Split('\n')[1], refusal, StringComparison.Ordinal);
        Assert.Equal(refusal, Preparation.JudgeFiles(Load(), _now).Error);
    }

    [Fact]
    public void A_missing_key_stops_the_start_but_is_only_a_warning_for_another_machine()
    {
        File.Delete(KeyFile);

        Assert.StartsWith("tls.ca_key_file: open ", Preparation.FindStartError(Load(), static _ => null), StringComparison.Ordinal);
        Assert.Contains("tls.ca_key_file", Assert.Single(Preparation.JudgeFiles(Load(), _now).Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_client_agent_refuses_the_key_and_a_certificate_file_gets_a_warning()
    {
        Assert.StartsWith("tls.ca_key_file can only be used on a server", Load("server = false").Error, StringComparison.Ordinal);
        string warning = Assert.Single(Load("cert_file = \"c\" key_file = \"k\"").Warnings);
        Assert.Contains("cert_file takes precedence", warning, StringComparison.Ordinal);
        Assert.Empty(Load("ports { https = 8501 }").Warnings);
    }

    private static X509Certificate2 CertificateOf(AgentTls tls) => tls.RpcServer().ServerCertificateContext!.TargetCertificate;

    private IssuedCertificate NewAuthority(params string[] permitted) => CertificateAuthority.Create(1000, permitted, _now.AddDays(-500));

    private void Save(IssuedCertificate authority)
    {
        File.WriteAllText(CaFile, authority.Certificate);
        File.WriteAllText(KeyFile, authority.Key);
    }

    private AgentTls Start(TimeProvider time)
    {
        AgentTls tls = Prepare().Tls;
        tls.IssueBy(time, NullLogger.Instance);
        return tls;
    }

    private PreparedSettings Prepare() => Preparation.ForStart(Load(), static _ => null);

    private ConfigOutcome Load(string more = "")
    {
        string settings = $$"""
            data_dir = "d" bind_addr = "127.0.0.1" advertise_addr_wan = "10.1.2.3" node_name = "n1" server = true
            tls {
              ca_key_file = "{{KeyFile}}"
              defaults { ca_file = "{{CaFile}}" }
              internal_rpc { verify_incoming = true verify_server_hostname = true }
            }
            """;
        return new ConfigLoader(ConfigHost.System()).Load(new ConfigInputs { HclFragments = [settings, more] });
    }
}
