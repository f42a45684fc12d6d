using System.Text.Json;

namespace K8sConsul.EndToEnd.Tests.Company;

/// <summary>
/// npm's <c>oidc-provider</c>, as <c>tests/testbed/identity-provider</c> runs it. The user <c>ada</c> is in the group <c>engineering</c>,
/// and <c>sam</c> is in <c>sales</c>. Groups are not in the ID token, but only in the UserInfo response, which is signed.
/// </summary>
internal sealed class CompanyIdentityProvider
{
    public const string Host = "login." + CompanyNetwork.Domain;
    public const string ClientId = "consul";
    public const string Password = "correct horse";

    /// <summary>Has characters that a client must encode before it builds the header <c>Authorization</c> (RFC 6749, 2.3.1).</summary>
    public const string ClientSecret = "s3cret+with/%signs:=";

    private readonly BackgroundProcess _process;

    private CompanyIdentityProvider(string issuer, BackgroundProcess process)
    {
        Issuer = issuer;
        _process = process;
    }

    public string Issuer { get; }

    /// <summary>The requests of the protocol so far, in the form <c>GET /jwks 200</c>.</summary>
    public string[] Requests =>
    [
        .. _process.Log.Split('\n')
            .Where(static line => line.StartsWith("request ") && !line.Contains("/favicon.ico"))
            .Select(static line => line["request ".Length..]),
    ];

    public static async Task<CompanyIdentityProvider> StartAsync(CompanyNetwork company, string redirectUri)
    {
        string issuer = $"https://{Host}:{Ports.Take()}";
        await company.WriteAsync("identity-provider.json", JsonSerializer.Serialize(new
        {
            issuer,
            certFile = CompanyPki.Server + ".pem",
            keyFile = CompanyPki.Server + ".key",
            client = new
            {
                client_id = ClientId,
                client_secret = ClientSecret,
                redirect_uris = new[] { redirectUri },
                userinfo_signed_response_alg = "RS256",
            },
            users = new
            {
                ada = new { password = Password, groups = new[] { "engineering" } },
                sam = new { password = Password, groups = new[] { "sales" } },
            },
        }));
        BackgroundProcess process = company.Start("identity-provider", "identity-provider.json");
        await process.WaitUntilAsync("the identity provider listens", () => Task.FromResult(process.Log.Contains("listening")));
        return new CompanyIdentityProvider(issuer, process);
    }
}
