namespace K8sConsul.Outside;

/// <summary>Decides whether a request follows a redirect. A request is sent again whole, or not at all.</summary>
internal static class RedirectRule
{
    /// <summary>Go's HTTP client stops at the same number.</summary>
    public const int RedirectsMax = 10;

    public static bool IsRedirect(int status) => status is 301 or 302 or 303 or 307 or 308;

    /// <summary>Whether the server that a standby has named is a standby too. That happens while Vault's servers change roles.</summary>
    public static bool IsFromSecondStandby(OutsideRequest request, int status, int followed) =>
        request.CheckActiveServer is not null && status == 307 && followed > 0;

    /// <param name="followed">The number of redirects that this attempt has followed before.</param>
    /// <returns>Null if the redirect is followed.</returns>
    public static string? FindRefusal(OutsideRequest request, int status, Uri from, Uri to, int followed)
    {
        if (!OutsideUrl.IsHttp(to))
        {
            return "it is not an HTTP or HTTPS URL";
        }

        if (from.Scheme == Uri.UriSchemeHttps && to.Scheme != Uri.UriSchemeHttps)
        {
            return "it leads from HTTPS to HTTP";
        }

        if (request.CheckActiveServer is { } check)
        {
            return status == 307 && followed == 0 ? check(to) : "credentials follow only one redirect, with the status 307";
        }

        if (followed >= RedirectsMax)
        {
            return $"there are more than {RedirectsMax} redirects";
        }

        if (request.HasSecrets && !OutsideUrl.HaveSameOrigin(request.Url, to))
        {
            return "credentials are not sent to another origin";
        }

        // RFC 9110, section 15.4: only 307 and 308 keep the method and the body.
        return request.Method == HttpMethod.Get || status is 307 or 308 ? null : $"it would turn the {request.Method} into a GET";
    }
}
