using System.Net.Security;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Http1;
using K8sConsul.Proxy.Http2;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Serving;

/// <summary>Serves HTTP on accepted connections, and passes each request to the current handler of its listener.</summary>
internal static class HttpServer
{
    /// <summary>Serves HTTP/1 or HTTP/2, whichever the client sends, until the connection ends.</summary>
    public static async Task ServeAsync(Connection connection)
    {
        using var wire = new Wire(connection.Link, connection.Listener.Runtime.Time);
        await using CancellationTokenRegistration abort = wire.Signal.WakeOn(connection.Aborted);
        await using CancellationTokenRegistration drain = wire.Signal.WakeOn(connection.Draining);
        long openedAt = wire.Time.GetTimestamp();
        InputBuffer input = wire.Input;
        for (input.Fill(); input.Length < Http2Frame.PrefaceStart.Length && Http2Frame.PrefaceStart.StartsWith(input.Data); input.Fill())
        {
            if (input.HasEnded || wire.Alarm.HasPassed(openedAt, connection.Policy.IdleTimeout(isUnused: true)))
            {
                return;
            }

            await wire.Signal.WaitAsync();
        }

        await (input.Data.StartsWith(Http2Frame.PrefaceStart) || IsInvalidPreface(connection, input.Data)
            ? new Http2ServerConnection(connection, wire, connection.Listener.Runtime.Windows).RunAsync()
            : new Http1ServerConnection(connection, wire).RunAsync());
    }

    /// <inheritdoc cref="AcceptedConnection.HandleAsync"/>
    public static async Task HandleAsync(
        Connection connection, HttpStream stream, MessageHead request, Signal signal, HttpSyntaxException? refusal)
    {
        ProxyRuntime runtime = connection.Listener.Runtime;
        connection.Listener.Unused.Remove(connection);
        var exchange = new Exchange(connection, stream, request, signal, runtime);
        try
        {
            HttpListenerHandler handler = connection.HttpHandler;
            if (refusal is { IsOtherProtocol: true })
            {
                handler.CountOtherProtocol(refusal.Message);
            }

            LocalReply? reply = refusal is null ? await handler.HandleAsync(exchange) : LocalReply.Invalid(refusal.Status, refusal.Message);
            if (reply is not null)
            {
                await exchange.ReplyAsync(reply, handler);
            }

            if (exchange.HasUnreadUpload)
            {
                await exchange.DiscardUploadAsync();
            }
        }
        catch (Exception failure)
        {
            runtime.ReportBug(failure);
        }
        finally
        {
            End(exchange, runtime);
        }
    }

    /// <summary>A client that should speak HTTP/2 and sends neither version gets an error of HTTP/2 (RFC 9113 §3.4).</summary>
    private static bool IsInvalidPreface(Connection connection, ReadOnlySpan<byte> start)
    {
        bool expectsHttp2 = connection.Protocol == Protocol.Http2
            || (connection.Link.Stream is SslStream tls && tls.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2);
        start = start.TrimStart("\r\n"u8);
        int lineLength = start.IndexOf((byte)'\n');
        return expectsHttp2 && lineLength >= 0 && start[..lineLength].IndexOf(" HTTP/1."u8) < 0;
    }

    private static void End(Exchange exchange, ProxyRuntime runtime)
    {
        try
        {
            exchange.Dispose();
        }
        catch (Exception failure)
        {
            runtime.ReportBug(failure);
        }
    }
}
