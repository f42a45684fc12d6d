using System.Net;
using System.Security.Cryptography;
using System.Text;
using K8sConsul.Go;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Listeners;

/// <summary>
/// Runs the probe that the pod declares, and responds with its status alone. The port has no intentions, so a caller can neither choose
/// a query or headers that steer the application's redirects, nor read what they lead to.
/// </summary>
internal sealed class DeclaredProbeHandler(Probe probe, ProbeRequest declared, IPAddress podIp, ProxyRuntime runtime) : HttpListenerHandler
{
    private readonly string _query = declared.Target.Split('?', 2) is [_, var query] ? query : "";
    private readonly string _path = Uri.UnescapeDataString(probe.Path);

    public override bool ServesOutsiders => true;

    public override Task ServeAsync(Connection connection)
    {
        connection.Listener.Unused.Add(connection);
        return HttpServer.ServeAsync(connection);
    }

    public override async ValueTask<LocalReply?> HandleAsync(Exchange exchange)
    {
        // A port scan must not run a preStop hook.
        if (Uri.UnescapeDataString(exchange.View.Path) != _path || (declared.IsHook && !HasQuery(exchange)))
        {
            return LocalReply.NoRoute;
        }

        if (exchange.Request is not { Method: "GET", HasBody: false })
        {
            return LocalReply.NoProbe;
        }

        try
        {
            // There is no timeout: the kubelet closes the connection after its own.
            string? userAgent = exchange.Request.Headers.Text("user-agent");
            var prober = new HttpProber(probe, declared.IsHook ? HookFor(exchange.Request.Headers) : declared, podIp);
            int status = await exchange.WaitAsync(cancellationToken => prober.RunAsync(userAgent, cancellationToken));
            exchange.Metrics = TrafficOf(exchange.Connection);
            exchange.Respond(new MessageHead(new HeaderList()) { Status = StatusFor(status), ContentLength = 0 });
            return null;
        }
        catch (InterruptedException interrupted)
        {
            return interrupted.Reply;
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            return LocalReply.Unreachable.Because(GoNetError.Reason(failure));
        }
    }

    public override TrafficMetrics TrafficOf(Connection connection) => runtime.Metrics.Inbound(string.Empty, "probe");

    /// <summary>A redirect that was not followed is a success for the kubelet, but one without a Location may be an error.</summary>
    private static int StatusFor(int status) => status switch
    {
        < 200 => 502,
        < 400 => 200,
        _ => status,
    };

    /// <summary>An empty value only removes a default header, and the Host is no secret.</summary>
    private static bool MayForward(KeyValuePair<string, string> header, HeaderList sent)
    {
        byte[] value = Encoding.UTF8.GetBytes(header.Value.Trim(' ', '\t'));
        return value.Length == 0 || header.Key.Equals("Host", StringComparison.OrdinalIgnoreCase)
            || Enumerable.Range(0, sent.Count).Any(index =>
                Ascii.EqualsIgnoreCase(sent.NameAt(index), header.Key)
                && CryptographicOperations.FixedTimeEquals(sent.ValueAt(index), value));
    }

    private bool HasQuery(Exchange exchange) => _query.Length == 0
        || CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(exchange.View.Query.ToString()), Encoding.UTF8.GetBytes(_query));

    /// <summary>
    /// A hook changes the application, which may demand a secret for that. The kubelet sends the declared query and headers, so the proxy
    /// lends them to no caller that lacks them.
    /// </summary>
    private ProbeRequest HookFor(HeaderList sent) =>
        declared with { Headers = [.. declared.Headers.Where(header => MayForward(header, sent))] };
}
