using System.Net;
using System.Text;

namespace K8sConsul.Vault.Tests;

/// <summary>The requests that the client sends, as a mock of Vault sees them. Only Vault Enterprise has namespaces.</summary>
public sealed class RequestTests : IDisposable
{
    private readonly HttpListener _vault = new();
    private readonly string _address = $"http://127.0.0.1:{Ports.Take()}";

    public RequestTests()
    {
        _vault.Prefixes.Add(_address + "/");
        _vault.Start();
    }

    public void Dispose() => _vault.Close();

    [Theory]
    [InlineData("", "", null, null)]
    [InlineData("team/a", "", "team/a", "team/a")]
    [InlineData("team", "team/pki", "team", "team/pki")]
    [InlineData("", "pki", null, "pki")]
    public async Task A_login_uses_the_namespace_of_the_client_and_a_request_may_name_another(
        string ofClient, string ofRequest, string? atLogin, string? atRequest)
    {
        var options = new VaultOptions { Address = _address, Namespace = ofClient };
        using var client = new VaultClient(options, VaultCredentials.Jwt("jwt", "web", "a.b.c"), TimeProvider.System);

        Task sending = client.SendAsync(new VaultRequest(HttpMethod.Get, "secret/a") { Namespace = ofRequest }, default);

        Assert.Equal(("/v1/auth/jwt/login", atLogin), await AnswerAsync("""{"auth": {"client_token": "t"}}"""));
        Assert.Equal(("/v1/secret/a", atRequest), await AnswerAsync("{}"));
        await sending;
    }

    [Fact]
    public async Task A_new_token_is_looked_up_once()
    {
        using var client = new VaultClient(new VaultOptions { Address = _address }, VaultCredentials.Token("t"), new ManualTime());
        using var stop = new CancellationTokenSource();
        var reported = new TaskCompletionSource<VaultTokenStatus>(TaskCreationOptions.RunContinuationsAsynchronously);
        Task keeping = client.KeepTokenAsync(status => reported.TrySetResult(status), stop.Token);

        Assert.Equal("/v1/auth/token/lookup-self", (await AnswerAsync("""{"data": {"ttl": 0}}""")).Path);

        Assert.Null((await reported.Task.InTimeAsync()).Failure);
        await stop.EndAsync(keeping);
    }

    private async Task<(string? Path, string? Namespace)> AnswerAsync(string body)
    {
        HttpListenerContext context = await _vault.GetContextAsync().InTimeAsync();
        (string?, string?) seen = (context.Request.RawUrl, context.Request.Headers["X-Vault-Namespace"]);
        await context.Request.InputStream.CopyToAsync(Stream.Null);
        context.Response.Close(Encoding.UTF8.GetBytes(body), willBlock: true);
        return seen;
    }
}
