using System.Collections.Concurrent;
using System.Net;
using System.Net.WebSockets;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Tests.ApiGateway;
using Microsoft.AspNetCore.Http;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.Cost;

/// <summary>
/// Header lists share their arrays over time. Here each message has headers that follow from its number, and its receiver must get
/// exactly those. Mirrors, retries and WebSockets use their headers after other requests have begun and ended.
/// </summary>
public sealed class HeaderIsolationTests : GatewayTest
{
    private const int Callers = 8;
    private const int Requests = 200;
    private const string Mark = "only-for";

    private readonly ConcurrentQueue<string> _mismatches = new();
    private readonly ConcurrentDictionary<int, int> _attempts = new();
    private readonly ConcurrentDictionary<int, CancellationTokenSource> _aborts = new();
    private int _copies;

    private enum Kind
    {
        Plain,
        Upload,
        Retried,
        Aborted,
        Upgraded,
    }

    [Theory]
    [InlineData(1, "http1")]
    [InlineData(1, "http2")]
    [InlineData(1, "sidecar")]
    [InlineData(2, "http1")]
    [InlineData(2, "http2")]
    [InlineData(2, "sidecar")]
    public async Task No_message_has_a_header_of_another(int clientVersion, string backend)
    {
        if (backend == "sidecar")
        {
            UseMesh(await AddServiceAsync(RespondAsync), Http);
            Backends.Add(InMesh("db"));
        }
        else
        {
            await AddBackendAsync("db", RespondAsync, http2: backend == "http2");
        }

        await AddBackendAsync("mirror", TakeCopyAsync, http2: backend == "http2");
        Serve(Rule("db", "'Retry':{'RetryOn':['5xx']},'Mirrors':[{'Backend':'mirror','Numerator':1,'Denominator':1}]"));
        Version version = clientVersion == 2 ? HttpVersion.Version20 : HttpVersion.Version11;

        await SkipPausesAsync(Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => CallInTurnAsync(caller, version))));

        await Eventually.TrueAsync(() => Runtime.MirrorBudget.Taken == 0, "all copies have ended");
        int[] numbers = [.. Enumerable.Range(0, Requests)];
        Assert.Empty(_mismatches);
        Assert.All(numbers, number => Assert.Equal(KindOf(number) == Kind.Retried ? 2 : 1, _attempts[number]));
        Assert.Equal(numbers.Count(number => KindOf(number) != Kind.Upgraded), _copies);
    }

    [Fact]
    public void A_list_that_is_used_after_its_release_shares_nothing_with_later_ones()
    {
        var stale = new HeaderList();
        stale.Add("Cookie", "first");
        stale.Release();
        stale.Release();

        HeaderList[] later = [new(), new()];
        later[0].Add("Cookie", "second");
        later[1].Add("Cookie", "third");
        Assert.Equal(0, stale.Count);
        Assert.Null(stale.Text("cookie"));
        stale.Add("Cookie", "late");

        Assert.Equal(["late", "second", "third"], later.Prepend(stale).Select(list => list.Text("cookie")!));
    }

    private static Kind KindOf(int number) => (Kind)(number % 5);

    /// <summary>Up to 40 lines and 6 KiB, so that some lists outgrow their arrays, and some are too large to be reused.</summary>
    private static IEnumerable<KeyValuePair<string, string>> HeadersOf(string side, int number) =>
        from line in Enumerable.Range(0, number * 7 % 41)
        let value = string.Concat(Enumerable.Repeat($"{Mark}-{number}.", 1 + ((number + line) % 17)))
        select KeyValuePair.Create($"{Mark}-{side}-{number}-{line}", value);

    private static int NumberOf(HttpContext context) => int.Parse(context.Request.Path.Value![1..]);

    private void Check(string side, int number, IEnumerable<(string Name, string Value)> received)
    {
        IEnumerable<string> expected = HeadersOf(side, number).Select(header => $"{header.Key}: {header.Value}").Order();
        string[] actual =
        [
            .. received.Select(header => $"{header.Name.ToLowerInvariant()}: {header.Value}")
                .Where(line => line.Contains(Mark) || line.Contains('\0')).Order(),
        ];
        if (!expected.SequenceEqual(actual))
        {
            _mismatches.Enqueue($"{side} {number} has: {string.Join(" | ", actual)}");
        }
    }

    private void CheckRequest(HttpContext context) =>
        Check("request", NumberOf(context), context.Request.Headers.Select(header => (header.Key, header.Value.ToString())));

    private void CheckResponse(int number, IEnumerable<KeyValuePair<string, IEnumerable<string>>> headers) =>
        Check("response", number, headers.Select(header => (header.Key, string.Join(',', header.Value))));

    private Task TakeCopyAsync(HttpContext context)
    {
        CheckRequest(context);
        Interlocked.Increment(ref _copies);
        return context.Request.Body.CopyToAsync(Stream.Null);
    }

    private async Task RespondAsync(HttpContext context)
    {
        CheckRequest(context);
        int number = NumberOf(context);
        int attempt = _attempts.AddOrUpdate(number, 1, (_, count) => count + 1);
        bool fails = KindOf(number) == Kind.Retried && attempt == 1;
        foreach ((string name, string value) in HeadersOf(fails ? "discarded" : "response", number))
        {
            context.Response.Headers[name] = value;
        }

        if (KindOf(number) == Kind.Aborted)
        {
            await _aborts[number].CancelAsync();
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        }
        else if (KindOf(number) == Kind.Upgraded)
        {
            using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync();
            await socket.ReceiveAsync(new byte[1], CancellationToken.None);
            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, statusDescription: null, CancellationToken.None);
        }
        else
        {
            await context.Request.Body.CopyToAsync(Stream.Null);
            context.Response.StatusCode = fails ? 503 : 200;
            await context.Response.WriteAsync("body");
        }
    }

    private async Task<int> CallInTurnAsync(int caller, Version version)
    {
        for (int number = caller; number < Requests; number += Callers)
        {
            await (KindOf(number) == Kind.Upgraded ? UpgradeAsync(number, version) : RequestAsync(number, version));
        }

        return caller;
    }

    private async Task RequestAsync(int number, Version version)
    {
        bool isUpload = KindOf(number) == Kind.Upload;
        using var request = new HttpRequestMessage(isUpload ? HttpMethod.Post : HttpMethod.Get, $"http://127.0.0.1:{Port}/{number}")
        {
            Version = version,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = isUpload ? new ByteArrayContent(new byte[20_000]) : null,
        };
        foreach ((string name, string value) in HeadersOf("request", number))
        {
            request.Headers.Add(name, value);
        }

        using var abort = new CancellationTokenSource();
        _aborts[number] = abort;
        Task<HttpResponseMessage> sending = Client.SendAsync(request, abort.Token);
        if (KindOf(number) == Kind.Aborted)
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending);
            return;
        }

        using HttpResponseMessage response = await sending;
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        CheckResponse(number, response.Headers);
    }

    private async Task UpgradeAsync(int number, Version version)
    {
        using var socket = new ClientWebSocket();
        socket.Options.HttpVersion = version;
        socket.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        socket.Options.CollectHttpResponseDetails = true;
        foreach ((string name, string value) in HeadersOf("request", number))
        {
            socket.Options.SetRequestHeader(name, value);
        }

        await socket.ConnectAsync(new Uri($"ws://127.0.0.1:{Port}/{number}"), Client, CancellationToken.None);
        CheckResponse(number, socket.HttpResponseHeaders!);
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, statusDescription: null, CancellationToken.None);
    }
}
