using System.Text;
using K8sConsul.Api;

namespace K8sConsul.Agent.Http;

/// <summary>The response to an HTTP/1 request that never reaches a handler. Its connection is closed afterwards.</summary>
/// <param name="Text">ASCII.</param>
internal sealed record HeadRefusal(int Status, string Text)
{
    /// <summary>The text begins as in Go's server, which responds with 400 where Kestrel uses 405.</summary>
    /// <param name="message">Kestrel's. What it quotes from the request is left out, because that may contain a token.</param>
    public static HeadRefusal OfKestrel(int status, string message)
    {
        int sent = status is 408 or 414 or 431 or 505 ? status : 400;
        string reason = message.Split([":", " because ", "'"], 2, StringSplitOptions.TrimEntries)[0].TrimEnd('.');
        return new HeadRefusal(sent, FormattableString.Invariant($"{sent} {PhraseOf(sent)}: {reason}"));
    }

    public byte[] ToBytes() => Encoding.ASCII.GetBytes(
        FormattableString.Invariant($"HTTP/1.1 {Status} {PhraseOf(Status)}\r\nContent-Type: {ApiResponse.TextType}\r\n")
        + FormattableString.Invariant($"Content-Length: {Text.Length}\r\nConnection: close\r\n\r\n{Text}"));

    private static string PhraseOf(int status) => status switch
    {
        400 => "Bad Request",
        408 => "Request Timeout",
        414 => "URI Too Long",
        429 => "Too Many Requests",
        431 => "Request Header Fields Too Large",
        505 => "HTTP Version Not Supported",
        _ => "Service Unavailable",
    };
}
