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

    /// <param name="url">From the auth method, or from its discovery document.</param>
    /// <param name="authorities">PEM; empty for those of the system.</param>
    /// <param name="bearer">Empty for none.</param>
    /// <param name="body">A JSON object to post; null to get.</param>
    /// <param name="cancellationToken">The caller is gone.</param>
    /// <exception cref="ApiRefusedException">500: there was no answer, or none that is JSON.</exception>
    public static async Task<GoJsonValue> AskAsync(
        string url, string authorities, string bearer, string? body, CancellationToken cancellationToken)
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

            using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, address);
            request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue("application/json"));
            if (bearer.Length > 0)
            {
                request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", bearer);
            }

            if (body is not null)
            {
                request.Content = new StringContent(body, Encoding.UTF8, "application/json");
            }

            using HttpResponseMessage answer = await client.SendAsync(request, cancellationToken).ConfigureAwait(false);
            return answer.IsSuccessStatusCode
                ? GoJsonParser.Parse(await answer.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false))
                : throw ApiRefusedException.Failed($"{address.GetLeftPart(UriPartial.Path)} answered {(int)answer.StatusCode}");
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

    private static X509Certificate2Collection Read(string authorities)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(authorities);
        return certificates;
    }
}
