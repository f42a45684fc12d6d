using System.Net;
using System.Text;

namespace K8sConsul.Vault.Tests;

/// <summary>A response of Vault must not lead a credential into a log or to another address.</summary>
public sealed class RefusalTests : IDisposable
{
    private const string Secret = "s3cr3t";

    private readonly HttpListener _vault = new();
    private readonly string _address = $"http://127.0.0.1:{Ports.Take()}";

    public RefusalTests()
    {
        _vault.Prefixes.Add(_address + "/");
        _vault.Start();
    }

    public void Dispose() => _vault.Close();

    [Theory]
    [InlineData("token")]
    [InlineData("jwt")]
    [InlineData("role_id")]
    [InlineData("secret_id")]
    public async Task A_credential_that_an_error_quotes_is_hidden(string kind)
    {
        VaultCredentials credentials = kind switch
        {
            "token" => VaultCredentials.Token(Secret),
            "jwt" => VaultCredentials.Jwt("jwt", "web", Secret),
            "role_id" => VaultCredentials.AppRole("approle", Secret, string.Empty),
            _ => VaultCredentials.AppRole("approle", "other", Secret),
        };

        VaultException refusal = await RefuseAsync(credentials, 400, $$"""{"errors": ["invalid {{Secret}} for web"]}""");

        Assert.EndsWith("status 400: invalid <hidden> for web", refusal.Message);
    }

    [Fact]
    public async Task Only_the_redirect_of_a_standby_is_followed() =>
        Assert.Contains("is not followed", (await RefuseAsync(VaultCredentials.Token(Secret), 302, string.Empty)).Message);

    private async Task<VaultException> RefuseAsync(VaultCredentials credentials, int status, string body)
    {
        using var client = new VaultClient(new VaultOptions { Address = _address }, credentials, TimeProvider.System);
        Task reading = client.ReadAsync("secret/a", default);
        HttpListenerResponse response = (await _vault.GetContextAsync()).Response;
        response.StatusCode = status;
        response.RedirectLocation = _address + "/elsewhere";
        response.Close(Encoding.UTF8.GetBytes(body), willBlock: true);
        return await Assert.ThrowsAsync<VaultException>(() => reading);
    }
}
