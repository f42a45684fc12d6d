using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Outside;

namespace K8sConsul.Server.Acl.Login;

/// <summary>Sends the requests of an auth method to whoever vouches for identities.</summary>
/// <param name="authorities">The CAs to trust, in PEM; empty for those of the system.</param>
internal sealed class IdentityProviderClient(string authorities, TimeProvider time)
{
    /// <summary>Sends a request that changes nothing at the provider, and so may be repeated.</summary>
    /// <param name="url">From the auth method, or from its discovery document.</param>
    /// <param name="bearer">Empty for none.</param>
    /// <param name="body">A JSON object to post; null to get.</param>
    /// <exception cref="ApiRefusedException">500: there was no response, it is a refusal, or it is not JSON.</exception>
    public async Task<GoJsonValue> AskAsync(string url, string bearer, string? body, CancellationToken cancellationToken)
    {
        var request = new OutsideRequest(body is null ? HttpMethod.Get : HttpMethod.Post, ParseUrl(url))
        {
            Headers = [("Authorization", bearer.Length > 0 ? "Bearer " + bearer : string.Empty)],
            Body = body is null ? null : OutsideBody.Json(body),
            IsRepeatable = true,
        };
        return (await SendAsync(request, cancellationToken).ConfigureAwait(false)).RequireJson();
    }

    /// <exception cref="ApiRefusedException">500: there was no response.</exception>
    public async Task<ProviderResponse> SendAsync(OutsideRequest request, CancellationToken cancellationToken)
    {
        string source = OutsideUrl.Origin(request.Url) + request.Url.AbsolutePath;
        try
        {
            var options = new OutsideOptions
            {
                Tls = authorities.Length > 0 ? new TrustedAuthorities(Read(authorities)).ClientOptions() : null,

                // Earlier releases read the proxy variables by the rules of .NET. Go's rules would change some routes.
                Proxy = HttpClient.DefaultProxy,
            };
            using var client = new OutsideClient(options, time);
            return new ProviderResponse(source, await client.SendAsync(request, cancellationToken).ConfigureAwait(false));
        }
        catch (Exception failure) when (failure is OutsideException or CryptographicException)
        {
            throw ApiRefusedException.Failed($"cannot ask {source}: {failure.Message}");
        }
    }

    /// <exception cref="ApiRefusedException">500: the text is not an HTTP or HTTPS URL.</exception>
    public static Uri ParseUrl(string text) => OutsideUrl.TryParse(text, out Uri? url)
        ? url
        : throw ApiRefusedException.Failed($"{GoText.Quote(text)} is not an HTTP or HTTPS URL");

    /// <summary>Whether there is anybody to trust in <paramref name="authorities"/>.</summary>
    public static bool HasCertificate(string authorities)
    {
        try
        {
            return Read(authorities).Count > 0;
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    private static X509Certificate2Collection Read(string authorities) => new PemText(authorities).Certificates();
}
