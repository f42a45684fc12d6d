using System.Net.Http.Headers;
using System.Net.Sockets;

namespace K8sConsul.Outside;

/// <summary>Decides whether a failed request is sent again: the failure may pass, and a repeat does no harm.</summary>
/// <remarks>Vault's client retries the same failures, but for every request. A repeated write can issue a second credential.</remarks>
internal static class RetryRule
{
    public static bool Allows(OutsideRequest request, int status) => status switch
    {
        // A standby of Vault has not run the request, and the next attempt may find the active server.
        307 => request.CheckActiveServer is not null,

        // A rate limit refuses a request before it runs.
        429 => true,
        501 => false,

        // Vault responds with 412 while a server has not yet replicated the token.
        412 or (>= 500 and < 600) => request.IsRepeatable,
        _ => false,
    };

    /// <summary>A refused certificate or a response that is too large would only fail again.</summary>
    public static bool Allows(OutsideRequest request, HttpRequestException failure)
    {
        Exception cause = failure.GetBaseException();
        if (cause is HttpRequestException { HttpRequestError: HttpRequestError.ProxyTunnelError } refusal)
        {
            // Nothing has been sent. A proxy reports a server that it cannot reach with 502, 503 or 504.
            return (int?)refusal.StatusCode is 429 or (>= 500 and not 501);
        }

        return failure.HttpRequestError switch
        {
            // Nothing has been sent. A load balancer without a healthy server accepts the connection, and ends it during the handshake.
            HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError =>
                cause is SocketException or IOException,
            HttpRequestError.ResponseEnded => request.IsRepeatable,
            _ => request.IsRepeatable && cause is SocketException,
        };
    }

    /// <summary>RFC 9110, section 10.2.3: <c>Retry-After</c> is a number of seconds or a date.</summary>
    public static TimeSpan? PauseOf(RetryConditionHeaderValue? retryAfter, DateTimeOffset now)
    {
        TimeSpan? pause = retryAfter?.Delta ?? (retryAfter?.Date - now);
        return pause < TimeSpan.Zero ? TimeSpan.Zero : pause;
    }
}
