using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;
using Reply = K8sConsul.Outside.Tests.MockService.Reply;

namespace K8sConsul.Outside.Tests;

/// <summary>Failures before a request is sent. With <c>loadsTls</c> the connector makes the tunnel and the handshake itself.</summary>
public sealed class ConnectionFailureTests
{
    [Theory]
    [InlineData(false, 403, 1)]
    [InlineData(true, 403, 1)]
    [InlineData(false, 503, 3)]
    [InlineData(true, 503, 3)]
    public async Task A_refused_tunnel_is_repeated_after_a_server_error_and_is_reported_without_the_password(
        bool loadsTls, int status, int attempts)
    {
        await using MockService proxy = await MockService.StartAsync(new Reply(status));
        var withPassword = new WebProxy(new UriBuilder(proxy.Address) { UserName = "user", Password = "secret" }.Uri);

        string error = await FailAsync(Options(loadsTls) with { Proxy = withPassword }, $"https://127.0.0.1:{Ports.Take()}");

        Assert.Equal($"through the proxy {proxy.Address}: the tunnel was refused with status {status}", error);
        Assert.Equal(attempts, proxy.Requests.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_write_is_repeated_if_the_connection_ends_during_the_handshake(bool loadsTls)
    {
        using var balancer = new TcpListener(IPAddress.Loopback, 0);
        balancer.Start();

        Task<string> failing = FailAsync(Options(loadsTls) with { RetriesMax = 1 }, $"https://{balancer.LocalEndpoint}");
        using Socket first = await balancer.AcceptSocketAsync().InTimeAsync();
        first.Shutdown(SocketShutdown.Send);
        using Socket second = await balancer.AcceptSocketAsync().InTimeAsync();
        second.Shutdown(SocketShutdown.Send);

        Assert.Contains("EOF", await failing, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "x509: certificate signed by unknown authority")]
    [InlineData(true, "x509: cannot validate certificate for 127.0.0.1 because it doesn't contain any IP SANs")]
    public async Task A_refused_certificate_is_reported_with_the_reason(bool isTrusted, string reason)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=other.test", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100));
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        TrustedAuthorities trusted = isTrusted ? new([certificate]) : TrustedAuthorities.None;

        Task<string> failing = FailAsync(new() { Tls = trusted.ClientOptions(), RetriesMax = 0 }, $"https://{server.LocalEndpoint}");
        using Socket accepted = await server.AcceptSocketAsync().InTimeAsync();
        await using var tls = new SslStream(new NetworkStream(accepted));
        Task handshake = tls.AuthenticateAsServerAsync(certificate);

        Assert.Equal(reason, await failing);
        await handshake.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Fact]
    public async Task The_unreachable_target_of_a_redirect_is_named()
    {
        string active = $"http://127.0.0.1:{Ports.Take()}";
        await using MockService standby = await MockService.StartAsync(new Reply(307, Location: active + "/v1/a"));

        string error = await FailAsync(Options(loadsTls: true), standby.Address);

        Assert.StartsWith($"after a redirect to {active}: ", error, StringComparison.Ordinal);
        Assert.Equal(3, standby.Requests.Count);
    }

    [Theory]
    [InlineData("a%40b", "a@b")]
    [InlineData("a@b", "a@b")]
    [InlineData("1#/?:\\ 5%", "1#/?:\\ 5%")]
    public void The_password_of_the_environment_s_proxy_is_in_its_credentials_and_not_in_its_URL(string written, string meant)
    {
        var proxies = new EnvironmentProxy(name => name == "HTTPS_PROXY" ? $"http://user:{written}@proxy.test:3128" : null);

        Uri proxy = proxies.GetProxy(new Uri("https://vault.test"))!;

        Assert.Equal("http://proxy.test:3128/", proxy.OriginalString);
        Assert.Equal(meant, proxies.Credentials!.GetCredential(proxy, "Basic")?.Password);
    }

    private static OutsideOptions Options(bool loadsTls) => new()
    {
        Backoff = new(TimeSpan.Zero, TimeSpan.Zero),
        LoadTls = loadsTls ? static host => new() { TargetHost = host } : null,
    };

    private static async Task<string> FailAsync(OutsideOptions options, string url)
    {
        using var client = new OutsideClient(options, new ManualTime());
        var write = new OutsideRequest(HttpMethod.Post, new Uri(url)) { Body = OutsideBody.Json("{}"), CheckActiveServer = _ => null };
        Task sending = client.SendAsync(write, TestContext.Current.CancellationToken);
        return (await Assert.ThrowsAsync<OutsideException>(() => sending.InTimeAsync())).Message;
    }
}
