using K8sConsul.Api;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Certificates.Vault;

namespace K8sConsul.Server.Tests.Certificates;

public sealed class AllowedAddressesTests
{
    private const string Login = """ "AuthMethod":{"Type":"jwt","Params":{"role":"r","path":"/jwt"}} """;
    private const string OtherLogin = """ "AuthMethod":{"Type":"jwt","Params":{"role":"other","path":"/jwt"}} """;
    private const string Token = """ "Token":"t" """;
    private const string Unverified = ""","TLSSkipVerify":true""";

    private readonly AllowedAddresses _allowed = new(new()
    {
        VaultAddresses = ["https://a.test", "https://b.test:8200/vault/", "unix:///listed.sock"],
        CaConfig = """{"address":"unix:///configured.sock"}""",
    });

    [Theory]
    [InlineData(Token, Login, null)]
    [InlineData(Token, Token + Unverified, null)]
    [InlineData(Token, Login + Unverified, "cannot set TLSSkipVerify")]
    [InlineData(Login, Login + Unverified, "cannot set TLSSkipVerify")]
    [InlineData(Token + Unverified, Login + Unverified, "cannot set TLSSkipVerify")]
    [InlineData(Login + Unverified, Login + Unverified, null)]
    [InlineData(Login + Unverified, OtherLogin + Unverified, null)]
    [InlineData(Login, Login + ""","TLSServerName":"c.test" """, "TLSServerName needs")]
    [InlineData(Login, Login + ""","TLSServerName":"b.test" """, null)]
    [InlineData(Login, Login + ""","TLSServerName":"c.test","CAFile":"/ca" """, null)]
    [InlineData(Token, Token + ""","Address":"unix:///other.sock" """, "is a Unix socket")]
    [InlineData(Token, Token + ""","Address":"unix:///listed.sock" """, null)]
    [InlineData(Token, Token + ""","Address":"unix:///configured.sock" """, null)]
    public void A_request_neither_weakens_the_verification_of_a_login_nor_chooses_a_socket(string stored, string given, string? error)
    {
        Exception? refusal = Record.Exception(() => _allowed.CheckChange(Settings(given), Settings(stored)));

        if (error is null)
        {
            Assert.Null(refusal);
        }
        else
        {
            Assert.Contains(error, Assert.IsType<ApiRefusedException>(refusal).Message);
        }
    }

    [Theory]
    [InlineData(Token, "https://c.test/v1/a", true)]
    [InlineData(Login, "https://c.test/v1/a", false)]
    [InlineData(Login, "https://a.test:443/v1/a", true)]
    [InlineData(Login, "https://a.test.c.test/v1/a", false)]
    [InlineData(Login, "https://b.test:8200/vault/v1/a", true)]
    [InlineData(Login, "https://b.test/vault/v1/a", false)]
    [InlineData(Login, "https://b.test:8200/vault/v1/../../other/v1/a", false)]
    [InlineData(Login + ""","Address":"https://stored.test" """, "https://stored.test/v1/a", true)]
    public void A_login_from_a_file_follows_a_standby_only_to_a_listed_address(string settings, string target, bool isAllowed) =>
        Assert.Equal(isAllowed, _allowed.FindRedirectError(Settings(settings), new Uri(target)) is null);

    [Fact]
    public void A_stored_socket_is_opened_only_if_the_server_names_it()
    {
        using var dc = new CaDatacenter(new ManualTime());
        using var clients = new VaultClients(dc.Module.States, new(), new ManualTime());
        VaultSettings stored = Settings(Token + ""","Address":"unix:///other.sock","IntermediatePKIPath":"mesh" """);

        Assert.Contains("is a Unix socket", Assert.Throws<ApiRefusedException>(() => clients.For(stored)).Message);
    }

    private static VaultSettings Settings(string members) => CaSettings.ReadStored($$"""{"Address":"https://a.test",{{members}} }""").Vault;
}
