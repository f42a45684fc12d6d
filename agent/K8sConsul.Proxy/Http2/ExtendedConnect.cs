using System.Security.Cryptography;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Http2;

/// <summary>
/// Translates the start of a WebSocket. The rest of the proxy knows only the form of HTTP/1.1: a GET with a key, and a 101 response. In
/// HTTP/2 it is a CONNECT without a key, and a 2xx response (RFC 8441 §5).
/// </summary>
internal static class ExtendedConnect
{
    public const string Protocol = "websocket";

    private const string KeyHeader = "Sec-WebSocket-Key";
    private const string AcceptHeader = "Sec-WebSocket-Accept";
    private const int KeyBytes = 16;

    /// <summary>RFC 6455 §1.3.</summary>
    private static ReadOnlySpan<byte> KeySuffix => "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"u8;

    public static bool CanExpress(MessageHead request) =>
        request is { Method: "GET", HasBody: false }
        && string.Equals(request.Upgrade, Protocol, StringComparison.OrdinalIgnoreCase)
        && request.Headers.IndexOf(KeyHeader) >= 0;

    public static void AddKey(MessageHead request) =>
        request.Headers.Set(KeyHeader, Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes)));

    /// <summary>The request stays as it is, because another attempt may send it as HTTP/1.1.</summary>
    public static MessageHead ToHttp2Request(MessageHead request)
    {
        HeaderList headers = request.Headers.Copy();
        headers.Remove(KeyHeader);
        return new MessageHead(headers) { Method = "CONNECT", Target = request.SentTarget, Upgrade = Protocol, HasBody = true };
    }

    public static MessageHead ToHttp2Response(MessageHead response)
    {
        response.Headers.Remove(AcceptHeader);
        return new MessageHead(response.Headers) { Status = 200, HasBody = true };
    }

    public static MessageHead FromHttp2Response(MessageHead response, MessageHead request)
    {
#pragma warning disable CA5350 // RFC 6455 §4.2.2 prescribes SHA-1, which protects nothing here.
        byte[] hash = SHA1.HashData([.. request.Headers.First(KeyHeader), .. KeySuffix]);
#pragma warning restore CA5350
        response.Headers.Set(AcceptHeader, Convert.ToBase64String(hash));
        return new MessageHead(response.Headers) { Status = 101, Upgrade = Protocol, HasBody = true };
    }
}
