using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Outside.Tests;
using Reply = K8sConsul.Outside.Tests.MockService.Reply;

namespace K8sConsul.Vault.Tests;

/// <summary>The ways to Vault: through a standby, a Unix socket, or a forward proxy.</summary>
public sealed class RouteTests : IDisposable
{
    private readonly TestAuthority _authority = new();
    private readonly TcpListener _proxy = new(IPAddress.Loopback, 0);

    public RouteTests() => _proxy.Start();

    public void Dispose()
    {
        _proxy.Dispose();
        _authority.Dispose();
    }

    [Fact]
    public async Task The_token_and_the_body_follow_a_standby_once()
    {
        await using MockService active =
            await MockService.StartAsync(new Reply(200), new Reply(307, Location: "/v1/again", RetryAfter: "0"));
        await using MockService standby = await MockService.StartAsync(new Reply(307, Location: active.Address + "/v1/a"));
        using VaultClient client = Connect(new VaultOptions { Address = standby.Address });

        await client.WriteAsync("a", new() { ["k"] = "v" }, default);
        MockService.Seen seen = Assert.Single(active.Requests);
        VaultException refusal = await Assert.ThrowsAsync<VaultException>(() => client.ReadAsync("a", default));

        Assert.Equal(("PUT /v1/a", "token", """{"k":"v"}"""), (seen.Line, seen.Headers["X-Vault-Token"], seen.Body));
        Assert.Contains("only one redirect", refusal.Message);
        Assert.Equal(["PUT /v1/a", "GET /v1/a", "GET /v1/a", "GET /v1/a"], active.Requests.Select(static one => one.Line));
    }

    [Fact]
    public async Task A_write_starts_again_if_the_servers_change_roles_during_its_redirect()
    {
        await using MockService former = await MockService.StartAsync(new Reply(307, Location: "/v1/again", RetryAfter: "0"));
        await using MockService next = await MockService.StartAsync(new Reply(307, Location: former.Address + "/v1/a"), new Reply(200));
        using VaultClient client = Connect(new VaultOptions { Address = next.Address });

        await client.WriteAsync("a", new() { ["k"] = "v" }, default);

        Assert.Single(former.Requests);
        Assert.Equal(["PUT /v1/a", "PUT /v1/a"], next.Requests.Select(static one => one.Line));
    }

    [Fact]
    public async Task A_login_does_not_follow_a_standby_to_a_server_that_is_not_allowed()
    {
        await using MockService active = await MockService.StartAsync(new Reply(200));
        await using MockService standby = await MockService.StartAsync(new Reply(307, Location: active.Address + "/v1/auth/jwt/login"));
        var options = new VaultOptions { Address = standby.Address, CheckActiveServer = static _ => "not listed" };
        using var client = new VaultClient(options, VaultCredentials.Jwt("jwt", "web", "a.b.c"), TimeProvider.System);

        Assert.EndsWith("not listed", (await Assert.ThrowsAsync<VaultException>(() => client.ReadAsync("a", default))).Message);
        Assert.Empty(active.Requests);
    }

    [Fact]
    public async Task An_address_may_be_a_Unix_socket_and_a_path_is_cleaned()
    {
        string socket = _authority.PathOf("vault.sock");
        await using MockService vault = await MockService.StartAtAsync("http://unix:" + socket, new Reply(200));
        using VaultClient client = Connect(new VaultOptions { Address = "unix://" + socket, Proxy = Proxy() });

        await client.ListAsync("/secret//a/", default).InTimeAsync();

        Assert.Equal("GET /v1/secret/a?list=true", Assert.Single(vault.Requests).Line);
    }

    [Fact]
    public async Task A_proxy_gets_its_password_and_the_token_goes_only_through_verified_TLS()
    {
        _authority.Issue("vault").Dispose();
        using var certificate = X509Certificate2.CreateFromPemFile(_authority.PathOf("vault.pem"), _authority.PathOf("vault-key.pem"));
        string host = $"127.0.0.1:{Ports.Take()}";
        var tls = new VaultTlsOptions { CaFile = _authority.PathOf("ca.pem"), ServerName = "vault" };
        using VaultClient client = Connect(new VaultOptions { Address = "https://" + host, Tls = tls, Proxy = Proxy() });

        Task<VaultResponse?> reading = client.ReadAsync("a", default);
        using TcpClient connection = await _proxy.AcceptTcpClientAsync().InTimeAsync();
        string connect = await AnswerAsync(connection.GetStream(), "200 OK");
        await using var secured = new SslStream(connection.GetStream());
        await secured.AuthenticateAsServerAsync(certificate).InTimeAsync();
        string request = await AnswerAsync(secured, "204 No Content");

        Assert.Equal(204, (await reading.InTimeAsync())?.StatusCode);
        Assert.StartsWith($"CONNECT {host} HTTP/1.1", connect);
        Assert.Contains("Proxy-Authorization: Basic dTpw", connect);
        Assert.DoesNotContain("token", connect);
        Assert.Equal("vault", secured.TargetHostName);
        Assert.Contains("X-Vault-Token: token", request);
        Assert.DoesNotContain("Proxy-Authorization", request);
    }

    [Fact]
    public async Task The_refusal_of_a_proxy_is_named()
    {
        using VaultClient client = Connect(new VaultOptions { Address = $"https://127.0.0.1:{Ports.Take()}", Proxy = Proxy() });

        Task reading = client.ReadAsync("a", default);
        using TcpClient connection = await _proxy.AcceptTcpClientAsync().InTimeAsync();
        await AnswerAsync(connection.GetStream(), "403 Forbidden\r\nContent-Length: 0");

        VaultException refusal = await Assert.ThrowsAsync<VaultException>(() => reading.InTimeAsync());
        Assert.EndsWith($"through the proxy http://{_proxy.LocalEndpoint}: the tunnel was refused with status 403", refusal.Message);
        Assert.False(refusal.IsForbidden);
    }

    private static VaultClient Connect(VaultOptions options) => new(options, VaultCredentials.Token("token"), TimeProvider.System);

    /// <returns>The head of the request.</returns>
    private static async Task<string> AnswerAsync(Stream stream, string status)
    {
        using var reader = new StreamReader(stream, leaveOpen: true);
        var head = new StringBuilder();
        while (await reader.ReadLineAsync().InTimeAsync() is { Length: > 0 } line)
        {
            head.AppendLine(line);
        }

        await stream.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\n\r\n"));
        return head.ToString();
    }

    private WebProxy Proxy() => new($"http://{_proxy.LocalEndpoint}") { Credentials = new NetworkCredential("u", "p") };
}
