using System.Text;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Listeners;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Yarp.ReverseProxy.Forwarder;

namespace K8sConsul.Proxy.Http;

/// <summary>One request and its response.</summary>
/// <remarks>Rules are matched against <see cref="_method"/> and <see cref="_target"/>, and exactly these are forwarded.</remarks>
internal sealed partial class Exchange(HttpContext context, Connection connection, IHttpForwarder forwarder, ProxyRuntime runtime)
    : HttpTransformer, IDisposable
{
    public const string ClientCertHeader = "x-forwarded-client-cert";

    private static readonly RequestNormalization _syntaxOnly = new() { InsecureDisablePathNormalization = true };

    private string _method = context.Request.Method;
    private string _target = string.Empty;
    private LocalReply? _reply;

    public HttpContext Context => context;

    public Connection Connection => connection;

    public RequestView View => new(_method, _target, context.Request.Headers);

    public bool IsUpgrade { get; private set; }

    public HeaderModifiers[] ResponseHeaders { get; set; } = [];

    /// <summary>The first step on every listener.</summary>
    /// <returns>Null if the request may proceed.</returns>
    public LocalReply? Normalize(RequestNormalization? options)
    {
        // The HTTP client sends "get" as GET, and a WebSocket request of HTTP/2 as a GET of HTTP/1.1.
        if (_method.AsSpan().ContainsAnyInRange('a', 'z'))
        {
            _method = context.Request.Method = _method.ToUpperInvariant();
        }

        IsUpgrade = context.Request.Headers.Upgrade is [{ } upgrade]
            && (IsWebSocket(upgrade) || upgrade.StartsWith("SPDY/", StringComparison.OrdinalIgnoreCase));
        if (HttpMethods.IsConnect(_method) && IsWebSocket(context.Features.Get<IHttpExtendedConnectFeature>()?.Protocol))
        {
            (_method, IsUpgrade) = (HttpMethods.Get, true);
        }

        // Kestrel's own path is decoded, and the same for different targets.
        var target = RequestTarget.Normalize(((IHttpRequestFeature)context.Features).RawTarget, options);
        if (target.Action == TargetAction.Reject || HttpMethods.IsConnect(_method))
        {
            return LocalReply.BadTarget;
        }

        _target = target.Value;
        if (target.Action == TargetAction.Redirect)
        {
            context.Response.Headers.Location = _target;
            return LocalReply.Redirect;
        }

        return SanitizeHeaders(options?.HeadersWithUnderscoresAction);
    }

    /// <returns>Null if the request may proceed.</returns>
    public LocalReply? Rewrite(Route route, Split split)
    {
        Modify(context.Request.Headers, split.RequestHeaders);
        ResponseHeaders = split.ResponseHeaders;
        if (route.PrefixRewrite.Length == 0)
        {
            return null;
        }

        _target = string.Concat(route.PrefixRewrite, _target.AsSpan(route.MatchedLength));

        // With /api rewritten to /v1/, the request /api../admin would leave /v1/.
        bool escapes = $"{View.Path}/".Contains("/../", StringComparison.Ordinal);
        return escapes || RequestTarget.Normalize(_target, _syntaxOnly).Action != TargetAction.Forward ? LocalReply.BadTarget : null;
    }

    /// <param name="reply">Null if the response was forwarded.</param>
    public Task ReplyAsync(LocalReply? reply)
    {
        _reply = reply;
        return reply is null ? Task.CompletedTask : reply.WriteAsync(context);
    }

    public void Dispose()
    {
        _deadline?.Dispose();
        Record();
    }

    private static bool IsWebSocket(string? protocol) => string.Equals(protocol, "websocket", StringComparison.OrdinalIgnoreCase);

    private static void Modify(IHeaderDictionary headers, HeaderModifiers[] all)
    {
        static string AsBytes(string text) => Ascii.IsValid(text) ? text : Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

        foreach (HeaderModifiers modifiers in all)
        {
            foreach (string name in modifiers.Remove)
            {
                headers.Remove(name);
            }

            foreach ((string name, string value) in modifiers.Add)
            {
                headers.Append(name, AsBytes(value));
            }

            foreach ((string name, string value) in modifiers.Set)
            {
                headers[name] = AsBytes(value);
            }
        }
    }

    private LocalReply? SanitizeHeaders(string? underscoreAction)
    {
        IHeaderDictionary headers = context.Request.Headers;
        List<(string Name, StringValues Values)>? changes = null;
        foreach ((string name, StringValues values) in headers)
        {
            bool hasUnderscore = name.Contains('_', StringComparison.Ordinal);
            if (hasUnderscore && underscoreAction == "REJECT_REQUEST")
            {
                return LocalReply.BadHeader;
            }

            // CGI and its successors do not tell an underscore from a hyphen.
            if ((hasUnderscore && underscoreAction == "DROP_HEADER")
                || name.Replace('_', '-').Equals(ClientCertHeader, StringComparison.OrdinalIgnoreCase))
            {
                (changes ??= []).Add((name, StringValues.Empty));
            }
            else if (values.Count > 1)
            {
                // The HTTP client would join them anyway, but not as they were matched.
                string separator = name.Equals("Cookie", StringComparison.OrdinalIgnoreCase) ? "; " : ",";
                (changes ??= []).Add((name, string.Join(separator, values.ToArray())));
            }
        }

        for (int i = 0; i < changes?.Count; i++)
        {
            headers[changes[i].Name] = changes[i].Values;
        }

        return null;
    }
}
