using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

/// <summary>
/// Clients and an application that frame their messages in random valid and invalid ways share the proxies' pooled connections. Bodies and
/// surplus bytes look like further messages. Whatever else happens, the application must receive only requests that are framed in one
/// way and that passed the proxies as requests, and a client must receive only the response to its own request.
/// </summary>
public sealed class DesynchronizationTests : MeshTest
{
    private const string Smuggled = "GET /smuggled HTTP/1.1\r\nHost: db\r\n\r\n";
    private const string Forged = "HTTP/1.1 200 OK\r\nId: forged\r\nContent-Length: 0\r\n\r\n";

    private readonly ConcurrentQueue<string> _faults = [];
    private int _reuses;
    private int _answered;

    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    public async Task No_request_or_response_desynchronizes_a_pooled_connection(int seed)
    {
        using TcpListener application = RawPeer.Listen();
        AddSidecar("db", ((IPEndPoint)application.LocalEndpoint).Port);
        Apply(Http);
        using var stop = new CancellationTokenSource();
        Task serving = AcceptAsync(application, stop.Token);

        await Task.WhenAll(Enumerable.Range(0, 4).Select(client => RunClientAsync(new Random((seed * 4) + client))));

        await stop.CancelAsync();
        await serving;
        Assert.Empty(_faults);
        Assert.True(_reuses > 20 && _answered > 200, $"only {_reuses} reuses and {_answered} responses");
    }

    /// <summary>The rest of a head, and a body that contains the text.</summary>
    private static string Frame(Random random, string text)
    {
        string chunks = $"{text.Length:x}\r\n{text}\r\n0\r\n";
        string[] valid =
        [
            $"Content-Length: {text.Length}\r\n\r\n{text}",
            $"content-length: 0{text.Length}\r\nContent-Length: {text.Length}\r\n\r\n{text}",
            $"Connection: Content-Length\r\nContent-Length: {text.Length}\r\n\r\n{text}",
            $"Transfer-Encoding: chunked\r\n\r\n{chunks}\r\n",
            $"Connection: Transfer-Encoding\nTransfer-Encoding:\tCHUNKED\n\n{chunks}Content-Length: 3\r\n\r\n",
            "Content-Length: 0\r\n\r\n",
        ];
        string[] doubtful =
        [
            $"Content-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n{chunks}\r\n",
            $"Content-Length: 0\r\nContent-Length: {text.Length}\r\n\r\n{text}",
            $"Content-Length : {text.Length}\r\n\r\n{text}",
            $"A: b\r\n Content-Length: 0\r\nContent-Length: {text.Length}\r\n\r\n{text}",
            $"A: b\rContent-Length: 0\r\nContent-Length: {text.Length}\r\n\r\n{text}",
            $"Transfer-Encoding: chunked, identity\r\n\r\n{chunks}\r\n",
            $"Transfer-Encoding: gzip, chunked\r\n\r\n{chunks}\r\n",
            $"Transfer-Encoding: chunked\r\n\r\n0\n\n{text}",
            $"Transfer-Encoding: chunked\r\n\r\n1\r\nab\r\n0\r\n\r\n{text}",
            $"Transfer-Encoding: chunked\r\n\r\n10000000000000000\r\n\r\n{text}",
        ];
        string[] forms = random.Next(4) == 0 ? doubtful : valid;
        return forms[random.Next(forms.Length)];
    }

    private static string[] Values(string head, string name) =>
        [.. Regex.Matches(head, $"\r\n{name}: ([^\r]*)", RegexOptions.IgnoreCase).Select(match => match.Groups[1].Value)];

    /// <summary>Reads the body of a message from a proxy, which must be in the plainest form.</summary>
    private async Task SkipBodyAsync(RawPeer peer, string head, bool hasNone)
    {
        (string[] lengths, string[] codings) = (Values(head, "Content-Length"), Values(head, "Transfer-Encoding"));
        if (lengths.Length + codings.Length > 1 || !Regex.IsMatch(head, @"\A[^\r\n]+\r\n([\w-]+: [^\r\n]*\r\n)*\r\n\z"))
        {
            _faults.Enqueue($"an ambiguous head: {head}");
        }

        if (!hasNone && lengths is [string length])
        {
            await peer.ReadAsync(int.Parse(length));
        }

        for (int size = -1; !hasNone && codings.Length > 0 && size != 0;)
        {
            size = Convert.ToInt32((await peer.ReadThroughAsync("\r\n"))[..^2], 16);
            if (!(await peer.ReadAsync(size + 2)).EndsWith("\r\n"))
            {
                _faults.Enqueue("a chunk has another size than it says");
            }
        }
    }

    private async Task RunClientAsync(Random random)
    {
        RawPeer? peer = null;
        for (int i = 0; i < 150; i++)
        {
            peer ??= await RawPeer.ConnectAsync(Web.UpstreamPort);
            string id = $"{random.Next()}";
            string method = random.GetItems(["POST", "POST", "PUT", "HEAD"], 1)[0];
            try
            {
                await peer.SendAsync($"{method} /{id} HTTP/1.1\r\nHost: db\r\n{Frame(random, Smuggled)}");
                string head;
                do
                {
                    head = await peer.ReadHeadAsync();
                }
                while (head.StartsWith("HTTP/1.1 1"));

                bool isLocal = Values(head, "Proxy-Status").Length > 0;
                if (!isLocal && !Values(head, "Id").SequenceEqual([id]))
                {
                    _faults.Enqueue($"request {id} got: {head}");
                }

                Interlocked.Increment(ref _answered);
                await SkipBodyAsync(peer, head, hasNone: method == "HEAD" || head[9..12] is "204" or "304");
                if (Values(head, "Connection") is not ["close"] && !isLocal)
                {
                    continue;
                }
            }
            catch (IOException)
            {
                // An invalid body ends the connection, perhaps after the head of the response.
            }

            peer.Dispose();
            peer = null;
        }

        peer?.Dispose();
    }

    private async Task AcceptAsync(TcpListener listener, CancellationToken stop)
    {
        List<(RawPeer Peer, Task Serving)> connections = [];
        try
        {
            while (true)
            {
                var peer = new RawPeer(new NetworkStream(await listener.AcceptSocketAsync(stop), ownsSocket: true));
                connections.Add((peer, ServeAsync(peer)));
            }
        }
        catch (OperationCanceledException)
        {
            connections.ForEach(connection => connection.Peer.Dispose());
            await Task.WhenAll(connections.Select(connection => connection.Serving));
        }
    }

    private async Task ServeAsync(RawPeer peer)
    {
        try
        {
            for (bool isFirst = true; ; isFirst = false)
            {
                string head = await peer.ReadHeadAsync();
                Interlocked.Add(ref _reuses, isFirst ? 0 : 1);
                if (Regex.Match(head, @"\A\w+ /(\d+) HTTP/1.1\r\n") is not { Success: true } line)
                {
                    _faults.Enqueue($"the application got: {head}");
                    return;
                }

                // The request's number seeds its response. That may come early, have a forbidden body, or be followed by another one.
                var random = new Random(int.Parse(line.Groups[1].Value));
                bool isEarly = random.Next(8) == 0;
                await SkipBodyAsync(peer, head, hasNone: isEarly);
                string interim = random.Next(8) == 0 ? "HTTP/1.1 103 Hints\r\n\r\n" : "";
                int status = random.GetItems([200, 200, 200, 200, 200, 204, 304, 404], 1)[0];
                string surplus = random.Next(8) == 0 ? Forged : "";
                await peer.SendAsync($"{interim}HTTP/1.1 {status} X\r\nId: {line.Groups[1]}\r\n{Frame(random, Forged)}{surplus}");
                await SkipBodyAsync(peer, head, hasNone: !isEarly);
            }
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            peer.Dispose();
        }
    }
}
