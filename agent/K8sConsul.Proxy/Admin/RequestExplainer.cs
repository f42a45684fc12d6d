using System.Net;
using System.Text;
using K8sConsul.Proxy.Gateways.Api;
using K8sConsul.Proxy.Http1;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Admin;

/// <summary>Passes a described request through the parser and the handler of an API gateway's port, as a <see cref="DryRun"/>.</summary>
internal static class RequestExplainer
{
    /// <param name="ports">All that the gateway is configured with.</param>
    /// <param name="link">Stands in for the client's. Nothing is read from it or written to it.</param>
    /// <exception cref="FormatException">The request is invalid, or the gateway has no such port.</exception>
    public static async Task<Explanation> ExplainAsync(ExplainRequest request, ApiListenerConfig[] ports, ListenerSet listeners, Link link)
    {
        if (!Uri.TryCreate(request.Url, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }, out Uri? url)
            || url.Scheme is not ("http" or "https"))
        {
            throw new FormatException("the URL must begin with http:// or https:// and a host");
        }

        if (!IPAddress.TryParse(request.Client, out IPAddress? client))
        {
            throw new FormatException("the client must be an IP address");
        }

        ApiListenerConfig port = FindPort(url, ports);
        Listener listener = listeners.Find(port.Address) ?? throw new FormatException($"the gateway does not listen on {port.Address}");
        var connection = new Connection(listener, link);
        connection.Accept(new ProxyHeader(EndPoints.Unmap(new IPEndPoint(client, 0)), Destination: null));
        try
        {
            return await RunAsync(connection, HeadOf(request, url), new DryRun(port.UsesTls));
        }
        catch (HttpSyntaxException refusal)
        {
            return new Explanation { Status = refusal.Status, Cause = refusal.Message };
        }
    }

    private static async Task<Explanation> RunAsync(Connection connection, MessageHead head, DryRun run)
    {
        var caller = new CopyStream(body: default, trailers: null);
        using var exchange = new Exchange(connection, caller, head, new Signal(), connection.Listener.Runtime) { DryRun = run };
        LocalReply? last = await connection.HttpHandler.HandleAsync(exchange);
        LocalReply? reply = run.Refusal ?? last;
        return new Explanation
        {
            Listener = exchange.ListenerName ?? string.Empty,
            Route = exchange.RouteName ?? string.Empty,
            Rule = exchange.RuleIndex,
            Guards = run.Verdicts,
            Destinations = run.Destinations,
            Status = reply?.Status ?? 0,
            Cause = reply?.Cause ?? reply?.Text ?? string.Empty,
            Location = reply?.Location ?? string.Empty,
        };
    }

    private static ApiListenerConfig FindPort(Uri url, ApiListenerConfig[] ports)
    {
        ApiListenerConfig[] http = Array.FindAll(ports, static port => port.Protocol != Configuration.Protocol.Tcp);
        string dialed = $"{url.Scheme} on port {url.Port}";
        if (Array.Find(http, port => OriginOf(port) == dialed) is { } found)
        {
            return found;
        }

        string served = string.Join(", ", http.Select(OriginOf).Distinct(StringComparer.Ordinal));
        throw new FormatException(
            http.Length == 0 ? "this proxy has no HTTP listener of an API gateway" : $"no listener takes {dialed}; there is {served}");

        static string OriginOf(ApiListenerConfig port) => $"{(port.UsesTls ? "https" : "http")} on port {port.Listeners.Values[0].Port}";
    }

    private static MessageHead HeadOf(ExplainRequest request, Uri url)
    {
        string target = url.PathAndQuery.Split('#')[0];
        bool hasHost = request.Headers.Any(static line => line.StartsWith("Host:", StringComparison.OrdinalIgnoreCase));
        string[] lines =
        [
            $"{request.Method} {(target.StartsWith('/') ? target : "/" + target)} HTTP/1.1",
            .. hasHost ? request.Headers : request.Headers.Prepend($"Host: {url.Authority}"),
        ];
        if (Array.Exists(lines, static line => line.Length == 0 || line.AsSpan().ContainsAny('\r', '\n')))
        {
            throw new FormatException("a header is empty, or a part of the request has a line break");
        }

        return Http1Parser.ParseRequest(Encoding.UTF8.GetBytes(string.Join("\r\n", lines) + "\r\n\r\n"));
    }
}
