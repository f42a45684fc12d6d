using System.Net.Http.Headers;
using System.Net.Sockets;

namespace K8sConsul.Outside;

/// <summary>Decides whether a failed request is sent again: the failure may pass, and a repeat does no harm.</summary>
/// <remarks>Vault's client retries the same failures, but for every request. A repeated write can issue a second credential.</remarks>
internal static class RetryRule
{
    public static bool Allows(OutsideRequest request, int status) => status switch
    {
        // A rate limit refuses a request before it runs.
        429 => true,
        501 => false,

        // Vault responds with 412 while a server has not yet replicated the token.
        412 or (>= 500 and < 600) => request.IsRepeatable,
        _ => false,
    };

    /// <summary>A refused certificate or a response that is too large would only fail again.</summary>
    public static bool Allows(OutsideRequest request, HttpRequestException failure) => failure.HttpRequestError switch
    {
        // Nothing has been sent.
        HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError => failure.GetBaseException() is SocketException,
        HttpRequestError.ResponseEnded => request.IsRepeatable,
        _ => request.IsRepeatable && failure.GetBaseException() is SocketException,
    };

    /// <summary>RFC 9110, section 10.2.3: <c>Retry-After</c> is a number of seconds or a date.</summary>
    public static TimeSpan? PauseOf(RetryConditionHeaderValue? retryAfter, DateTimeOffset now)
    {
        TimeSpan? pause = retryAfter?.Delta ?? (retryAfter?.Date - now);
        return pause < TimeSpan.Zero ? TimeSpan.Zero : pause;
    }
}
