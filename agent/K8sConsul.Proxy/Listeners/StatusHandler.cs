using System.Globalization;
using System.Net;
using System.Text;
using K8sConsul.Proxy.Serving;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Listeners;

internal sealed record StatusResponse(HttpStatusCode Status, ReadOnlyMemory<byte> Body)
{
    public static readonly StatusResponse Ok = new(HttpStatusCode.OK, "ok");
    public static readonly StatusResponse NotFound = new(HttpStatusCode.NotFound, "not found");

    public StatusResponse(HttpStatusCode status, string line)
        : this(status, Encoding.UTF8.GetBytes(line + "\n"))
    {
    }

    /// <summary>The default is that of Prometheus' text format, which also suits plain text.</summary>
    public string ContentType { get; init; } = "text/plain; version=0.0.4; charset=utf-8";
}

/// <param name="ReadBodyAsync">Returns null unless the body has a length within the bound, and arrives whole.</param>
internal sealed record StatusRequest(string Path, Func<Task<byte[]?>> ReadBodyAsync);

/// <summary>Answers one request per connection by its path, for probes and metrics.</summary>
/// <remarks>Every pod has these endpoints. Serving them here spares the proxy the memory of a web server.</remarks>
internal sealed class StatusHandler(Func<StatusRequest, Connection, CancellationToken, Task<StatusResponse>> respond, TimeProvider time)
    : ListenerHandler
{
    private const int HeadBytesMax = 8 * 1024;
    private const int BodyBytesMax = 256 * 1024;
    private const int ConnectionsMax = 64;

    private static readonly TimeSpan _readTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _responseTimeout = TimeSpan.FromMinutes(10);

    public override async Task ServeAsync(Connection connection)
    {
        if (connection.Listener.ConnectionCount > ConnectionsMax || await ReadHeadAsync(connection) is not var (lines, rest))
        {
            return;
        }

        using var deadline = new Deadline(_responseTimeout, time, connection.Aborted);
        StatusResponse response = lines[0].Split(' ') is ["GET" or "POST", string target, "HTTP/1.1" or "HTTP/1.0"]
            ? await respond(new StatusRequest(target.Split('?')[0], ReadBody), connection, deadline.Token)
            : new StatusResponse(HttpStatusCode.BadRequest, "expected GET or POST");
        string head = $"HTTP/1.1 {(int)response.Status} {response.Status}\r\nContent-Length: {response.Body.Length}\r\n"
            + $"Content-Type: {response.ContentType}\r\nConnection: close\r\n\r\n";
        await connection.Link.Stream.WriteAsync(Encoding.ASCII.GetBytes(head), deadline.Token);
        await connection.Link.Stream.WriteAsync(response.Body, deadline.Token);

        Task<byte[]?> ReadBody() => ReadBodyAsync(connection, lines, rest);
    }

    /// <returns>The lines of the head, and what has arrived behind it. Null if the head is incomplete or too large.</returns>
    private async Task<(string[] Lines, byte[] Following)?> ReadHeadAsync(Connection connection)
    {
        using var deadline = new Deadline(_readTimeout, time, connection.Draining);
        byte[] head = new byte[HeadBytesMax];
        int length = 0;
        int end;
        while ((end = head.AsSpan(0, length).IndexOf("\r\n\r\n"u8)) < 0)
        {
            int count = length < head.Length ? await connection.Link.Stream.ReadAsync(head.AsMemory(length), deadline.Token) : 0;
            if (count == 0)
            {
                return null;
            }

            length += count;
        }

        return (Encoding.ASCII.GetString(head, 0, end).Split("\r\n"), head[(end + 4)..length]);
    }

    private async Task<byte[]?> ReadBodyAsync(Connection connection, string[] lines, byte[] start)
    {
        const string Field = "Content-Length:";
        string? line = Array.Find(lines, static line => line.StartsWith(Field, StringComparison.OrdinalIgnoreCase));
        if (!int.TryParse(line?[Field.Length..], CultureInfo.InvariantCulture, out int length)
            || length < start.Length
            || length > BodyBytesMax)
        {
            return null;
        }

        using var deadline = new Deadline(_readTimeout, time, connection.Draining);
        byte[] rest = new byte[length - start.Length];
        int count = await connection.Link.Stream.ReadAtLeastAsync(rest, rest.Length, throwOnEndOfStream: false, deadline.Token);
        return count == rest.Length ? [.. start, .. rest] : null;
    }
}
