using System.Buffers;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Relaying;

/// <summary>
/// Writes a request as HashiCorp's HTTP API needs it. The agent that receives it would fill in its own token, node and consistency mode, so
/// each of these is made explicit.
/// </summary>
internal static class SourceRequest
{
    private static ReadOnlySpan<byte> Whitespace => " \t\r\n"u8;

    /// <param name="wait">How long a blocking query may wait; null for any other request.</param>
    /// <exception cref="ApiRefusedException">403: no header can carry the token unchanged.</exception>
    public static HttpRequestMessage Create(ApiRequest request, Uri origin, TimeSpan? wait)
    {
        string token = TokenOf(request);
        string path = string.Join('/', request.Path.Split('/').Select(static segment => Uri.EscapeDataString(segment)));

        // ".." in a key must not lead to another route.
        var asIs = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        var url = new Uri($"{origin.GetLeftPart(UriPartial.Authority)}{path}?{QueryOf(request, wait).Encode()}", asIs);
        var message = new HttpRequestMessage(HttpMethod.Parse(request.Method), url) { Version = System.Net.HttpVersion.Version20 };
        message.Headers.TryAddWithoutValidation("X-Consul-Token", token);
        string caller = request.Headers.GetValueOrDefault("x-forwarded-for", request.Source.ClientAddress);
        if (caller.Length > 0 && IsHeaderValue(caller))
        {
            message.Headers.TryAddWithoutValidation("X-Forwarded-For", caller);
        }

        // Also if it is empty: .NET repeats a request without content when its connection breaks. It is a copy, because HTTP/2 may still be
        // sending it when the response has arrived.
        if (request.Method != "GET")
        {
            message.Content = new ByteArrayContent(
                request.Path == "/v1/session/create" ? WithDefaultNode(request.Body.Span, request.Source.Node) : request.Body.ToArray());
        }

        return message;
    }

    private static string TokenOf(ApiRequest request)
    {
        if (request.Token.Length == 0)
        {
            return TokenRecord.AnonymousSecret;
        }

        return IsHeaderValue(request.Token) ? request.Token : throw AclDenial.UnknownToken;
    }

    /// <summary>Their server trims spaces, and so would take a blank token for none.</summary>
    private static bool IsHeaderValue(string text) => !text.AsSpan().ContainsAnyExceptInRange(' ', '~') && text.Trim() == text;

    private static ApiQuery QueryOf(ApiRequest request, TimeSpan? wait)
    {
        List<KeyValuePair<string, string>> parameters = [];
        foreach ((string name, string value) in request.Query.Parameters)
        {
            // The caller's own agent has dealt with these.
            if (name is not ("token" or "cached" or "pretty") && (name != "wait" || wait is null))
            {
                parameters.Add(new(name, name == "near" && value == "_agent" ? request.Source.Node : value));
            }
        }

        if (wait is { } left)
        {
            // Zero would mean the default.
            parameters.Add(new("wait", GoDuration.Format(TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(left.TotalMilliseconds))))));
        }

        if (request.Pretty)
        {
            parameters.Add(new("pretty", string.Empty));
        }

        // This overrides their discovery_max_stale.
        if (request.Method == "GET" && !parameters.Exists(static parameter => parameter.Key is "stale" or "max_stale" or "consistent"))
        {
            parameters.Add(new("leader", string.Empty));
        }

        return ApiQuery.Of(parameters);
    }

    /// <summary>Puts <c>Node</c> first, where the caller's own value overrides it. A malformed body stays malformed.</summary>
    private static byte[] WithDefaultNode(ReadOnlySpan<byte> body, string node)
    {
        ReadOnlySpan<byte> session = body.TrimStart(Whitespace);
        if (body.IsEmpty || session.StartsWith("null"u8))
        {
            session = "{}"u8;
        }

        if (!session.StartsWith("{"u8))
        {
            return body.ToArray();
        }

        var name = new ArrayBufferWriter<byte>();
        new GoJsonWriter(name, pretty: false).String(node);
        ReadOnlySpan<byte> members = session[1..].TrimStart(Whitespace);
        return [.. "{\"Node\":"u8, .. name.WrittenSpan, .. members.StartsWith("}"u8) ? ""u8 : ","u8, .. members];
    }
}
