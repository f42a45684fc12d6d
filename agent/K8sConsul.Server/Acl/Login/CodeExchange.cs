using System.Text;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Outside;

namespace K8sConsul.Server.Acl.Login;

/// <summary>Exchanges authorization codes for tokens at a provider's token endpoint (RFC 6749, section 4.1.3). Thread-safe.</summary>
/// <remarks>
/// A provider may accept a client's secret only in a header or only in the body, and its discovery document does not tell what the client
/// is registered for. Like Go's <c>oauth2</c>, this tries both, and remembers which worked.
/// </remarks>
internal sealed class CodeExchange(OidcSettings settings, IdentityProviderClient client)
{
    private volatile SecretPlace _accepted = SecretPlace.Unknown;

    private enum SecretPlace
    {
        Unknown,
        Header,
        Body,
    }

    /// <exception cref="ApiRefusedException">500: the provider does not respond, or refuses the client or the code.</exception>
    public async Task<GoJsonValue> RequestTokensAsync(
        OidcDiscovery provider, PendingLogin login, string code, CancellationToken cancellationToken)
    {
        SecretPlace accepted = _accepted;
        bool hasWorked = accepted != SecretPlace.Unknown;
        bool inBody = hasWorked ? accepted == SecretPlace.Body : provider.WantsSecretInBody;
        ProviderResponse response = await PostAsync(provider, login, code, inBody, cancellationToken).ConfigureAwait(false);

        // Providers report a wrong place with many different errors. Once a place has worked, a refused code or an outage is no such sign.
        bool isFinal = response.StatusCode == 429 || (hasWorked && (response.RefusesGrant || response.StatusCode >= 500));
        if (response.IsRefusal && !isFinal)
        {
            inBody = !inBody;
            ProviderResponse second = await PostAsync(provider, login, code, inBody, cancellationToken).ConfigureAwait(false);

            // Report the refusal from the right place. The other one would only blame the client's secret.
            bool firstWasRight = hasWorked || response.RefusesGrant;
            response = second.IsRefusal && firstWasRight ? response : second;
        }

        GoJsonValue tokens = response.RequireJson();
        _accepted = inBody ? SecretPlace.Body : SecretPlace.Header;
        return tokens;
    }

    private Task<ProviderResponse> PostAsync(
        OidcDiscovery provider, PendingLogin login, string code, bool secretInBody, CancellationToken cancellationToken)
    {
        var form = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["grant_type"] = "authorization_code",
            ["code"] = code,
            ["redirect_uri"] = login.RedirectUri,
        };
        if (settings.UsesPkce)
        {
            form["code_verifier"] = login.CodeVerifier;
        }

        string authorization = string.Empty;
        if (secretInBody)
        {
            form["client_id"] = settings.ClientId;
            form["client_secret"] = settings.ClientSecret;
        }
        else
        {
            // RFC 6749, section 2.3.1: both parts are percent-encoded first.
            string pair = $"{Uri.EscapeDataString(settings.ClientId)}:{Uri.EscapeDataString(settings.ClientSecret)}";
            authorization = "Basic " + Convert.ToBase64String(Encoding.ASCII.GetBytes(pair));
        }

        var request = new OutsideRequest(HttpMethod.Post, IdentityProviderClient.ParseUrl(provider.TokenUrl))
        {
            Headers = [("Authorization", authorization)],
            Body = OutsideBody.Form(form),
        };
        return client.SendAsync(request, cancellationToken);
    }
}
