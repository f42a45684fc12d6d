using System.Text;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Serving;

// Writes the proxy's own response.
internal sealed partial class Exchange
{
    private async ValueTask SendAsync(LocalReply reply, bool toOutsider)
    {
        var head = new MessageHead(new HeaderList()) { Status = request.IsGrpc ? 200 : reply.Status };
        byte[] content = reply.Relayed?.Body ?? Encoding.ASCII.GetBytes(reply.Text);
        byte[] body = request.IsGrpc || request.Method == "HEAD" ? [] : content;
        if (reply.Relayed is { } relayed && !request.IsGrpc)
        {
            head.Headers.AddFrom(relayed.Headers);
        }
        else
        {
            head.Headers.Add("Content-Type", request.IsGrpc ? "application/grpc" : "text/plain");
        }

        head.ContentLength = request.IsGrpc ? null : content.Length;
        head.HasBody = body.Length > 0;
        AddDetails(head, reply, toOutsider);
        SendHead(head);
        if (!head.HasBody || TrySendRest(body) || !connection.Listener.TryBeginReplyWait())
        {
            return;
        }

        try
        {
            long since = runtime.Time.GetTimestamp();
            while (!TrySendRest(body) && !caller.IsSendClosed && !Alarm.HasPassed(since, ServerTimeouts.Reply))
            {
                caller.Flush();
                await signal.WaitAsync();
            }
        }
        finally
        {
            connection.Listener.EndReplyWait();
        }
    }

    /// <returns>Whether the response has ended.</returns>
    private bool TrySendRest(byte[] body)
    {
        while (BytesSent < body.Length && caller.SendBody(body.AsSpan((int)BytesSent)) is > 0 and int count)
        {
            BytesSent += count;
        }

        if (BytesSent == body.Length)
        {
            EndResponse(trailers: null);
        }

        return HasResponseEnded;
    }

    private void AddDetails(MessageHead head, LocalReply reply, bool toOutsider)
    {
        HeaderList headers = head.Headers;
        if (request.IsGrpc)
        {
            reply.AddGrpcStatus(headers);
        }

        if (reply.Location is { } location)
        {
            headers.Add("Location", location);
            ModifyResponse(head);
        }

        if (reply.Header is var (name, value))
        {
            headers.Add(name, value);
        }

        if (!toOutsider)
        {
            headers.Add(LocalReply.ProxyStatusHeader, reply.ProxyStatus(Metrics!));
        }

        if (reply.IsUnprocessed && connection.Caller is { IsOwnProxy: true })
        {
            headers.Add(LocalReply.UnprocessedHeader, "1");
        }

        // A proxy of 2.0 would pass this header on to its application.
        if (reply.Error == LocalReply.Reset.Error && connection.Caller is { TakesExtensions: true })
        {
            headers.Add(LocalReply.ResetHeader, "1");
        }
    }
}
