using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Tls;

public sealed class HttpsTests : IDisposable
{
    private readonly TestAuthority _authority = new();
    private readonly int _port = Ports.Take(1)[0];
    private readonly List<string> _shown = [];

    public void Dispose() => _authority.Dispose();

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Open_connections_outlive_a_reload_and_new_ones_see_the_new_certificate(string version)
    {
        using X509Certificate2 first = _authority.Issue("server");
        await using OurAgent agent = await StartAsync(string.Empty);
        using HttpClient client = Client(version, certificate: null);
        Assert.Equal(version, await AskAsync(client));
        using X509Certificate2 second = _authority.Issue("server");
        await agent.ReloadAsync();
        await AskAsync(client);
        Assert.Equal([first.Thumbprint], _shown);
        using HttpClient another = Client(version, certificate: null);
        await AskAsync(another);
        Assert.Equal([first.Thumbprint, second.Thumbprint], _shown);
    }

    [Fact]
    public async Task Clients_must_show_a_certificate_of_the_authority_where_that_is_asked_for()
    {
        _authority.Issue("server").Dispose();
        _authority.Issue("client").Dispose();
        using var stranger = new TestAuthority();
        stranger.Issue("client").Dispose();
        await using OurAgent agent = await StartAsync("verify_incoming_https = true");
        using HttpClient known = Client("1.1", _authority);
        using HttpClient unknown = Client("1.1", stranger);
        using HttpClient nobody = Client("1.1", certificate: null);
        await AskAsync(known);
        await Assert.ThrowsAsync<HttpRequestException>(() => AskAsync(unknown));
        await Assert.ThrowsAsync<HttpRequestException>(() => AskAsync(nobody));
    }

    [Theory]
    [InlineData(SslProtocols.Tls12, "alert handshake failure")]
    [InlineData(SslProtocols.Tls13, "alert certificate required")]
    public async Task A_client_without_a_certificate_gets_an_alert(SslProtocols version, string alert)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the texts are OpenSSL's");
        CancellationToken cancellationToken = TestContext.Current.CancellationToken;
        using X509Certificate2 server = _authority.Issue("server");
        await using OurAgent agent = await StartAsync("verify_incoming_https = true");
        using var tcp = new TcpClient();
        await tcp.ConnectAsync(IPAddress.Loopback, _port, cancellationToken);
        await using var tls = new SslStream(tcp.GetStream());
        var options = new SslClientAuthenticationOptions
        {
            EnabledSslProtocols = version,
            RemoteCertificateValidationCallback = (_, shown, _, _) => server.Equals(shown),
        };

        // In TLS 1.3 the client has finished its handshake before the server sees that the certificate is missing.
        Exception failure = await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            await tls.AuthenticateAsClientAsync(options, cancellationToken);
            await tls.ReadExactlyAsync(new byte[1], cancellationToken);
        });

        Assert.Contains(alert, failure.GetBaseException().Message);
    }

    [Fact]
    public async Task Plain_HTTP_is_told_where_it_is()
    {
        _authority.Issue("server").Dispose();
        await using OurAgent agent = await StartAsync(string.Empty);
        using var client = new HttpClient();
        using HttpResponseMessage answer = await client.GetAsync(new Uri(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{_port}/v1/status/leader")));
        Assert.Equal(
            (HttpStatusCode.BadRequest, "Client sent an HTTP request to an HTTPS server.\n"), (answer.StatusCode, await answer.Content.ReadAsStringAsync()));
    }

    private Task<OurAgent> StartAsync(string settings) => OurAgent.StartAsync(string.Create(CultureInfo.InvariantCulture, $$"""
        ports { https = {{_port}} } ca_file = "{{_authority.PathOf("ca.pem")}}"
        cert_file = "{{_authority.PathOf("server.pem")}}" key_file = "{{_authority.PathOf("server-key.pem")}}" {{settings}}
        """));

    private HttpClient Client(string version, TestAuthority? certificate)
    {
        var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) =>
        {
            _shown.Add(((X509Certificate2)shown!).Thumbprint);
            return true;
        };
        if (certificate is not null)
        {
            handler.SslOptions.ClientCertificates = [X509Certificate2.CreateFromPemFile(certificate.PathOf("client.pem"), certificate.PathOf("client-key.pem"))];
        }

        return new HttpClient(handler)
        {
            BaseAddress = new Uri(string.Create(CultureInfo.InvariantCulture, $"https://127.0.0.1:{_port}")),
            DefaultRequestVersion = Version.Parse(version),
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
    }

    /// <returns>The version of HTTP that the answer came with.</returns>
    private static async Task<string> AskAsync(HttpClient client)
    {
        using HttpResponseMessage answer = await client.GetAsync(new Uri("/v1/status/leader", UriKind.Relative));
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        return answer.Version.ToString();
    }
}
