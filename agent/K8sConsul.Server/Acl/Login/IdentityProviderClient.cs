using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;

namespace K8sConsul.Server.Acl.Login;

/// <summary>Speaks to whoever vouches for identities: the address and the authorities of its certificate are those of the auth method.</summary>
internal static class IdentityProviderClient
{
    private const int AnswerBytesMax = 4 * 1024 * 1024;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>RFC 6749, section 5.2.</summary>
    private static readonly string[] OAuthErrors =
        ["invalid_request", "invalid_client", "invalid_grant", "unauthorized_client", "unsupported_grant_type", "invalid_scope"];

    /// <param name="url">From the auth method, or from its discovery document.</param>
    /// <param name="authorities">PEM; empty for those of the system.</param>
    /// <param name="bearer">Empty for none.</param>
    /// <param name="body">A JSON object to post; null to get.</param>
    /// <param name="cancellationToken">The caller is gone.</param>
    /// <exception cref="ApiRefusedException">500: there was no answer, or none that is JSON.</exception>
    public static Task<GoJsonValue> AskAsync(
        string url, string authorities, string bearer, string? body, CancellationToken cancellationToken) => SendAsync(
        url,
        authorities,
        bearer.Length > 0 ? new AuthenticationHeaderValue("Bearer", bearer) : null,
        body is null ? null : new StringContent(body, Encoding.UTF8, "application/json"),
        cancellationToken);

    /// <summary>Posts the content, or sends a GET if there is none.</summary>
    /// <exception cref="ApiRefusedException">500: there was no response, or none that is JSON.</exception>
    public static async Task<GoJsonValue> SendAsync(
        string url, string authorities, AuthenticationHeaderValue? credentials, HttpContent? content, CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? address) || address.Scheme is not ("http" or "https"))
        {
            throw ApiRefusedException.Failed($"{GoText.Quote(url)} is not an HTTP or HTTPS URL");
        }

        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false, ConnectTimeout = RequestTimeout };
        using HttpClient client = new(handler) { Timeout = RequestTimeout, MaxResponseContentBufferSize = AnswerBytesMax };
        try
        {
            if (authorities.Length > 0)
            {
                handler.SslOptions = new TrustedAuthorities(Read(authorities)).ClientOptions();
            }

            using var request = new HttpRequestMessage(content is null ? HttpMethod.Get : HttpMethod.Post, address) { Content = content };
            request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue("application/json"));
            request.Headers.Authorization = credentials;
            using HttpResponseMessage answer = await client.SendAsync(request, cancellationToken).ConfigureAwait(false);
            byte[] body = await answer.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
            if (!answer.IsSuccessStatusCode)
            {
                throw ApiRefusedException.Failed(
                    $"{address.GetLeftPart(UriPartial.Path)} answered {(int)answer.StatusCode}{ReasonIn(body)}");
            }

            return GoJsonParser.Parse(body);
        }
        catch (Exception failure) when (failure is HttpRequestException or GoJsonException or CryptographicException
            || (failure is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            throw ApiRefusedException.Failed($"cannot ask {address.GetLeftPart(UriPartial.Path)}: {failure.Message}");
        }
    }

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

    /// <summary>Anonymous callers see our errors, and a provider may quote the request. So only a standard code is passed on.</summary>
    private static string ReasonIn(byte[] body)
    {
        string text = Encoding.UTF8.GetString(body);
        return Array.Find(OAuthErrors, code => text.Contains($"\"{code}\"", StringComparison.Ordinal)) is { } found ? $" ({found})" : "";
    }

    private static X509Certificate2Collection Read(string authorities)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(authorities);
        return certificates;
    }
}
