using System.Text;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Serving;

/// <summary>A response from the proxy itself, or the reason why it broke off a response that had begun.</summary>
/// <param name="Text">The body. It says nothing about the mesh, because outsiders read it too.</param>
internal sealed record LocalReply(int Status, int GrpcStatus, string Text, ProxyError Error, ResponseFlag Flag = ResponseFlag.None)
{
    /// <summary>Tells a calling proxy that the application has not received the request. Never taken from an application.</summary>
    public const string UnprocessedHeader = "x-consul-unprocessed";

    /// <summary>Tells a calling proxy that the application closed its connection without a response. Never taken from one.</summary>
    public const string ResetHeader = "x-consul-reset";

    public const string ProxyStatusHeader = "Proxy-Status";

    private const int DetailsCharactersMax = 400;

    /// <summary>A calling proxy recognizes an idle timeout by this beginning of the details, which every release writes.</summary>
    private const string IdleTimeoutCause = "the idle timeout of ";

    public static readonly LocalReply Preflight = new(200, 0, string.Empty, ProxyError.InternalResponse);
    public static readonly LocalReply Redirect = new(307, 13, "the path has escaped slashes", ProxyError.InternalResponse);
    public static readonly LocalReply Moved = new(302, 12, "moved", ProxyError.InternalResponse);
    public static readonly LocalReply BadTarget =
        new(400, 13, "invalid request target", ProxyError.RequestError, ResponseFlag.CallerProtocolError);
    public static readonly LocalReply BadHeader =
        new(400, 13, "a header name contains an underscore", ProxyError.RequestError, ResponseFlag.CallerProtocolError);
    public static readonly LocalReply BadRequest =
        new(400, 13, "the request cannot be forwarded", ProxyError.RequestError, ResponseFlag.CallerProtocolError);
    public static readonly LocalReply Denied = new(403, 7, "RBAC: access denied", ProxyError.RequestDenied);
    public static readonly LocalReply NoRoute = new(404, 12, "no route", ProxyError.DestinationNotFound, ResponseFlag.NoRoute);
    public static readonly LocalReply NoProbe =
        new(405, 12, "this port takes only probes", ProxyError.RequestDenied, ResponseFlag.NoRoute) { Header = ("Allow", "GET") };
    public static readonly LocalReply CallerStalled =
        new(408, 4, "request timeout", ProxyError.RequestError, ResponseFlag.StreamIdleTimeout);
    public static readonly LocalReply BodyTooLarge =
        new(413, 8, "request body too large", ProxyError.RequestError) { CauseCode = "request_too_large" };
    public static readonly LocalReply Misdirected =
        new(421, 14, "misdirected request", ProxyError.DestinationNotFound, ResponseFlag.NoRoute);
    public static readonly LocalReply RateLimited =
        new(429, 8, "too many requests", ProxyError.RequestError, ResponseFlag.RateLimited)
        {
            CauseCode = "rate_limited",
            CountsAs = CallOutcome.Limited,
        };
    public static readonly LocalReply HeadersTooLarge =
        new(431, 8, "request headers too large", ProxyError.RequestError, ResponseFlag.CallerProtocolError);
    public static readonly LocalReply CallerGone =
        new(499, 1, "the caller closed the request", ProxyError.RequestError, ResponseFlag.CallerClosed);
    public static readonly LocalReply DeadlineExpired = CallerGone with { GrpcStatus = 4, Text = "the deadline of the call has expired" };
    public static readonly LocalReply InvalidRoute = new(500, 14, "invalid route", ProxyError.ConfigurationError, ResponseFlag.NoCluster);
    public static readonly LocalReply BadResponse =
        new(502, 13, "invalid upstream response", ProxyError.ProtocolError, ResponseFlag.UpstreamProtocolError);
    public static readonly LocalReply Truncated =
        new(502, 14, "upstream reset after headers", ProxyError.ResponseIncomplete, ResponseFlag.UpstreamClosed);
    public static readonly LocalReply ResponseTooLarge =
        new(502, 8, "upstream headers too large", ProxyError.ResponseHeadersTooLarge, ResponseFlag.UpstreamProtocolError);

    public static readonly LocalReply NoInstance =
        new(503, 14, "no healthy upstream", ProxyError.DestinationUnavailable, ResponseFlag.NoHealthyUpstream);
    public static readonly LocalReply Unreachable =
        new(503, 14, "upstream connect error", ProxyError.DestinationUnavailable, ResponseFlag.UpstreamConnectFailure);
    public static readonly LocalReply Reset =
        new(503, 14, "upstream reset before headers", ProxyError.ConnectionTerminated, ResponseFlag.UpstreamClosed);
    public static readonly LocalReply Overflow =
        new(503, 14, "upstream overflow", ProxyError.ConnectionLimitReached, ResponseFlag.UpstreamOverflow);
    public static readonly LocalReply Timeout =
        new(504, 4, "upstream request timeout", ProxyError.ResponseTimeout, ResponseFlag.UpstreamTimeout);
    public static readonly LocalReply IdleTimeout = Timeout with { Flag = ResponseFlag.StreamIdleTimeout };
    public static readonly LocalReply AttemptTimeout =
        Timeout with { Cause = "the timeout for one attempt has passed", EndsOnlyAttempt = true };
    public static readonly LocalReply ResponseHeaderTimeout = AttemptTimeout.Because("the timeout for the response headers has passed");

    /// <summary>What happened, for the log and for <c>Proxy-Status</c>.</summary>
    public string? Cause { get; init; }

    /// <summary>The metric's label for the cause, if there is a more exact one than <see cref="Error"/>.</summary>
    public string? CauseCode { get; init; }

    /// <summary>The cause in metrics and in the log.</summary>
    public string Label => CauseCode ?? Error.ToCode();

    /// <summary>Who is responsible, if that does not follow from <see cref="Error"/>.</summary>
    public CallOutcome? CountsAs { get; init; }

    public string? Location { get; init; }

    /// <summary>A header that belongs to the status, such as <c>Retry-After</c>.</summary>
    public (string Name, string Value)? Header { get; init; }

    /// <summary>Takes the place of <see cref="Text"/>, except for gRPC.</summary>
    public RelayedResponse? Relayed { get; init; }

    /// <summary>No application has received the request.</summary>
    public bool IsUnprocessed { get; init; }

    /// <summary>It is a timeout that starts again with another attempt.</summary>
    public bool EndsOnlyAttempt { get; private init; }

    /// <summary>The callee has reset its HTTP/2 stream with this code. An HTTP/2 caller gets the same in place of a response.</summary>
    public Http2Error? ResetCode { get; init; }

    /// <summary>Whether the proxy has ended a request that neither side had given up, because of a deny or an idle timeout.</summary>
    public bool IsOwnDecision => Status == Denied.Status || Flag == ResponseFlag.StreamIdleTimeout;

    public static LocalReply IdleTimeoutOf(TimeSpan idle) =>
        IdleTimeout.Because($"{IdleTimeoutCause}{idle.TotalMilliseconds} ms has passed");

    /// <summary>The reply to a request that could not be parsed.</summary>
    public static LocalReply Invalid(int status, string cause) =>
        (status == HeadersTooLarge.Status ? HeadersTooLarge : BadRequest) with { Status = status, Cause = cause };

    public static LocalReply Of(ConnectException failure) => Unreachable with
    {
        Error = failure.Error,
        Cause = failure.Message,
        CountsAs = failure.BlamesApplication ? CallOutcome.ApplicationError : null,
    };

    public LocalReply Because(string cause) => this with { Cause = cause };

    /// <summary>Counts the call that this reply has ended.</summary>
    public void CountIn(CallCounter calls, string details, TimeSpan? duration = null)
    {
        if (Flag == ResponseFlag.UpstreamConnectFailure)
        {
            calls.CountUndelivered(Error, details, CountsAs, duration);
        }
        else
        {
            calls.CountError(Error, details, CountsAs, duration);
        }
    }

    /// <summary>Whether a response from one of our proxies is its refusal by an intention, a JWT or a rate limit.</summary>
    public static bool IsDenial(MessageHead response)
    {
        bool refuses = response.Status is 401 or 403 or 429 || (!response.HasBody && GrpcFields.StatusOf(response.Headers) is 7 or 8 or 16);
        return refuses && response.Headers.Text(ProxyStatusHeader) is not null;
    }

    /// <summary>Whether the head or the trailers from one of our proxies tell of its idle timeout.</summary>
    public static bool IsIdleTimeout(HeaderList? fields) =>
        fields?.Text(ProxyStatusHeader) is { } status && DetailsOf(status).StartsWith(IdleTimeoutCause, StringComparison.Ordinal);

    /// <summary>Whether an application has written the response, and has neither failed nor refused the request.</summary>
    public static bool IsAnswer(MessageHead response)
    {
        int? grpcStatus = GrpcFields.StatusOf(response.Headers);
        bool isFromProxy = (response.Status >= 400 || grpcStatus > 0) && response.Headers.IndexOf(ProxyStatusHeader) >= 0;
        return !isFromProxy && Outcomes.ResultOf(response.Status, grpcStatus) == CallResult.Answered;
    }

    /// <summary>The details in a value that <see cref="ProxyStatus"/> has written, as plain text.</summary>
    public static string DetailsOf(string proxyStatus)
    {
        const string Marker = "\"; details=\"";
        int start = proxyStatus.IndexOf(Marker, StringComparison.Ordinal);
        if (start < 0)
        {
            return "no details";
        }

        var details = new StringBuilder();
        for (int i = start + Marker.Length; i < proxyStatus.Length - 1 && details.Length < DetailsCharactersMax; i++)
        {
            if (proxyStatus[i] == '\\')
            {
                i++;
            }

            details.Append(proxyStatus[i]);
        }

        return details.ToString();
    }

    /// <summary>A member of <c>Proxy-Status</c> (RFC 9209).</summary>
    public string ProxyStatus(TrafficMetrics traffic) =>
        $"{Quote(traffic.Proxy)}; error={Error.ToCode()}; next-hop={Quote(traffic.Destination)}; details={Quote(Cause ?? Text)}";

    /// <summary>Adds the fields that end a gRPC call, in the head or in the trailers.</summary>
    public void AddGrpcStatus(HeaderList fields)
    {
        fields.Add("grpc-status", GrpcStatus);
        fields.Add("grpc-message", Text);
    }

    /// <summary>A string of a structured field (RFC 8941 §3.3.3), which has only printable ASCII.</summary>
    private static string Quote(string text)
    {
        var quoted = new StringBuilder("\"");
        foreach (char next in text.AsSpan(0, Math.Min(text.Length, DetailsCharactersMax)))
        {
            quoted.Append(next is '"' or '\\' ? "\\" : string.Empty).Append(next is >= ' ' and <= '~' ? next : '?');
        }

        return quoted.Append('"').ToString();
    }
}
