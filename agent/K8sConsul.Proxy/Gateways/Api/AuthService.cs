using System.Net;
using System.Text;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Gateways.Api;

/// <summary>A compiled <see cref="GatewayExternalAuth"/>: what its service is asked, and what the response means. Pure.</summary>
/// <remarks>
/// A <see cref="GatewayExternalAuth.Path"/> follows the contracts of nginx's <c>auth_request</c> and Traefik's ForwardAuth. A
/// <see cref="GatewayExternalAuth.PathPrefix"/> follows that of the Gateway API and of Envoy's <c>ext_authz</c>.
/// </remarks>
internal sealed class AuthService(GatewayExternalAuth settings, ApiTarget target)
{
    public const string RefusedCode = "external_auth_refused";

    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A 401 or 403 would make a client discard a session that may be valid.</summary>
    public static readonly LocalReply Unavailable =
        new(503, 14, "the request cannot be authorized", ProxyError.DestinationUnavailable) { CauseCode = "external_auth_failed" };

    /// <summary>By the last two, a service tells a browser, which it redirects, from a script.</summary>
    private static readonly string[] _usualHeaders = ["Authorization", "Cookie", "User-Agent", "Accept", "X-Requested-With"];

    private readonly string[] _sentHeaders =
    [
        .. settings.RequestHeaders
            .Concat(settings.Path.Length > 0 ? _usualHeaders : ["Authorization"])
            .Where(static name => !IsFraming(name))
            .Distinct(StringComparer.OrdinalIgnoreCase),
    ];

    private readonly bool _takesAllHeaders = settings.ResponseHeaders.Contains(MeshNames.Wildcard, StringComparer.Ordinal);

    public ApiTarget Target => target;

    /// <summary>The headers that the backend gets only from the service, as far as they are known before its response.</summary>
    public string[] ListedHeaders { get; } = [.. IdentityHeaders.Of(settings).Distinct(StringComparer.OrdinalIgnoreCase)];

    /// <summary>They would make the backend serve another path or method than the service has judged, unless it gets them too.</summary>
    public string[] UnjudgedHeaders { get; } =
    [
        .. RequestReadings.MethodHeaders.Append(RequestReadings.MountHeader)
            .Except(settings.RequestHeaders, StringComparer.OrdinalIgnoreCase),
    ];

    /// <summary>The service gets these in one spelling, so the backend must not get another.</summary>
    public string[] JudgedHeaders { get; } = [.. settings.RequestHeaders.Where(RequestReadings.DependOn)];

    /// <param name="sent">The client's request, normalized and not yet rewritten.</param>
    /// <param name="client">Null if it is unknown.</param>
    public MessageHead QuestionAbout(MessageHead sent, IPAddress? client, ForwardedOrigin origin)
    {
        bool isForwardAuth = settings.Path.Length > 0;
        var headers = new HeaderList();
        headers.Add("Host"u8, sent.Headers.Host);
        Array.ForEach(_sentHeaders, name => headers.AddFrom(sent.Headers, name));

        // HTTP/2 clients send each cookie in a line of its own.
        headers.Join("Cookie");

        // Proxies and servers report the failure of a gRPC call with status 200, so the question must not look like one.
        if (sent.IsGrpc)
        {
            headers.Remove("Content-Type");
        }

        // Services judge by these, so no value of the client's may remain in them. That includes its own X-Forwarded-For.
        Replace("X-Forwarded-For", client?.ToString() ?? "unknown");
        Replace("X-Real-IP", client?.ToString() ?? "unknown");
        Replace("X-Forwarded-Proto", SchemeOf(origin));
        Replace("X-Forwarded-Host", HostOf(sent));
        Replace("X-Forwarded-Method", sent.Method);
        Replace("X-Forwarded-Uri", sent.Target);
        Replace("X-Original-Method", sent.Method);
        Replace("X-Original-URL", UrlOf(sent, origin));
        return new MessageHead(headers)
        {
            Method = isForwardAuth ? "GET" : sent.Method,
            Target = isForwardAuth ? settings.Path : settings.PathPrefix.TrimEnd('/') + sent.Target,
            ContentLength = isForwardAuth ? null : 0,
            KeepsAlive = true,
        };

        void Replace(string name, string value)
        {
            headers.RemoveAllSpellings(name);
            headers.Add(name, value);
        }
    }

    /// <param name="body">Null if it was too large to keep.</param>
    /// <param name="sent">As in <see cref="QuestionAbout"/>.</param>
    /// <returns>Null if the service admits the request.</returns>
    public LocalReply? Judge(MessageHead response, byte[]? body, MessageHead sent, ForwardedOrigin origin)
    {
        int status = response.Status;
        string cause = $"{settings.Service} has responded with status {status}";
        return status switch
        {
            >= 200 and < 300 when GrpcFields.StatusOf(response.Headers) > 0 =>
                Unavailable.Because($"{settings.Service} has responded with a gRPC error"),
            200 => null,
            > 200 and < 300 when settings.Path.Length > 0 => null,
            < 200 or >= 500 => Unavailable.Because(cause),

            // The client must not take these for the response of the backend.
            < 300 or 304 => LocalReply.Denied.Because(cause),
            401 when settings.SignInUrl.Length > 0 && sent is { Method: "GET" or "HEAD", Upgrade: null } =>
                Refusal(302, cause, new RelayedResponse(CookiesOf(response), []), SignInLocation(sent, origin)),
            _ => Refusal(status, cause, Relay(response, body), response.Headers.Text("Location")),
        };
    }

    /// <summary>The names of the headers that the backend gets from a response that admits.</summary>
    public string[] IdentityIn(MessageHead response)
    {
        HeaderList headers = response.Headers;
        IEnumerable<string> names = _takesAllHeaders
            ? Enumerable.Range(0, headers.Count).Select(index => Encoding.ASCII.GetString(headers.NameAt(index)))
            : ListedHeaders.Where(name => headers.IndexOf(name) >= 0);
        return [.. names.Where(static name => !IdentityHeaders.IsReserved(name)).Distinct(StringComparer.OrdinalIgnoreCase)];
    }

    private static bool IsFraming(string name) =>
        name.ToLowerInvariant() is "host" or "content-length" or "content-encoding" or "expect" or "trailer";

    private static string SchemeOf(ForwardedOrigin origin) => origin.IsHttps ? "https" : "http";

    private static string HostOf(MessageHead sent) => Encoding.ASCII.GetString(sent.Headers.Host);

    private static string UrlOf(MessageHead sent, ForwardedOrigin origin) => $"{SchemeOf(origin)}://{HostOf(sent)}{sent.Target}";

    private static HeaderList CookiesOf(MessageHead response)
    {
        var cookies = new HeaderList();
        cookies.AddFrom(response.Headers, "Set-Cookie");
        return cookies;
    }

    private static RelayedResponse Relay(MessageHead response, byte[]? body)
    {
        HeaderList headers = response.Headers.Copy();
        headers.Remove("Location");
        headers.Remove("Content-Length");
        bool isReadable = body is not null && response.TransferCodings is null;
        if (!isReadable)
        {
            headers.Remove("Content-Encoding");
        }

        return new RelayedResponse(headers, isReadable ? body! : []);
    }

    /// <summary>gRPC's status 16 is UNAUTHENTICATED, and 7 is PERMISSION_DENIED.</summary>
    private static LocalReply Refusal(int status, string cause, RelayedResponse relayed, string? location) =>
        new(status, status is 401 or < 400 ? 16 : 7, "access denied", ProxyError.RequestDenied)
        {
            Cause = cause,
            CauseCode = RefusedCode,
            Relayed = relayed,
            Location = location,
        };

    /// <summary>A login page on the same host gets only the path, because services allow a whole URL only for listed hosts.</summary>
    private string SignInLocation(MessageHead sent, ForwardedOrigin origin)
    {
        string url = settings.SignInUrl;
        string back = url.StartsWith('/') ? "/" + sent.Target.TrimStart('/') : UrlOf(sent, origin);
        return $"{url}{(url.Contains('?', StringComparison.Ordinal) ? '&' : '?')}rd={Uri.EscapeDataString(back)}";
    }
}
