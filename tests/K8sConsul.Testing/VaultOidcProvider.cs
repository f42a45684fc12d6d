using System.Text.Json.Nodes;
using System.Web;

namespace K8sConsul.Testing;

/// <summary>Vault as an OpenID Connect provider, with one client, and one user who is in the group <c>engineering</c>.</summary>
public sealed class VaultOidcProvider
{
    private const string ProviderPath = "identity/oidc/provider/company";

    private readonly VaultServer _vault;
    private readonly string _userToken;

    private VaultOidcProvider(VaultServer vault, JsonNode client, string userToken)
    {
        _vault = vault;
        _userToken = userToken;
        ClientId = (string)client["client_id"]!;
        ClientSecret = (string)client["client_secret"]!;
    }

    public string Issuer => $"{_vault.Address}/v1/{ProviderPath}";

    public string ClientId { get; }

    public string ClientSecret { get; }

    public static async Task<VaultOidcProvider> CreateAsync(VaultServer vault, params string[] redirectUris)
    {
        await vault.WriteAsync("sys/auth/userpass", new { type = "userpass" });
        await vault.WriteAsync("auth/userpass/users/user", new { password = "password" });
        JsonNode user = (await vault.WriteAsync("auth/userpass/login/user", new { password = "password" }))["auth"]!;
        await vault.WriteAsync("identity/group", new { name = "engineering", member_entity_ids = (string)user["entity_id"]! });
        await vault.WriteAsync("identity/oidc/scope/groups", new { template = """{"groups":{{identity.entity.groups.names}}}""" });
        await vault.WriteAsync(ProviderPath, new { allowed_client_ids = "*", scopes_supported = "groups" });
        await vault.WriteAsync("identity/oidc/client/consul", new { redirect_uris = redirectUris, assignments = "allow_all" });
        JsonNode client = (await vault.ReadAsync("identity/oidc/client/consul"))["data"]!;
        return new VaultOidcProvider(vault, client, (string)user["client_token"]!);
    }

    /// <summary>
    /// Does what Vault's login page does for a user who is logged in: it passes the request to the API, and redirects with the code. The
    /// test bed's Vault is built without that page.
    /// </summary>
    /// <returns>The URL that the browser is sent back to.</returns>
    public async Task<string> AuthorizeAsync(string authUrl)
    {
        string query = new Uri(authUrl).Query;
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Add("X-Vault-Token", _userToken);
        JsonNode granted = (await http.GetFromJsonAsync<JsonNode>($"{Issuer}/authorize{query}"))!;
        return $"{HttpUtility.ParseQueryString(query)["redirect_uri"]}?code={granted["code"]}&state={granted["state"]}";
    }
}
