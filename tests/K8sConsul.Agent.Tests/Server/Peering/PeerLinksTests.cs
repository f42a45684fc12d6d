using System.Net;
using System.Net.Sockets;
using System.Text;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Peering;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Peering;

public sealed class PeerLinksTests : IDisposable
{
    private static readonly TimeSpan _wait = TimeSpan.FromMinutes(5);

    private readonly TcpListener[] _servers = [new(IPAddress.Loopback, 0), new(IPAddress.Loopback, 0)];
    private readonly Task<Socket>[] _accepted;
    private readonly ManualTime _time = new();
    private readonly PeeringRecord _peer;
    private readonly PeerLinks _links;

    public PeerLinksTests()
    {
        Array.ForEach(_servers, static server => server.Start());
        _accepted = Array.ConvertAll(_servers, static server => server.AcceptSocketAsync());
        string[] addresses = Array.ConvertAll(_servers, static server => $"http://{server.LocalEndpoint}");
        _peer = new PeeringRecord { Name = "east", SecretForPeer = "secret", PeerAddresses = [.. addresses] };
        _links = new PeerLinks(seed: 1, _time);
    }

    public void Dispose() => Array.ForEach(_servers, static server => server.Dispose());

    [Fact]
    public async Task A_server_that_stayed_silent_until_the_caller_gave_up_is_asked_last()
    {
        using var caller = new CancellationTokenSource();
        Task call = AskAsync(TimeSpan.Zero, caller.Token);
        using Received silent = await ReceiveAsync();
        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);

        await ExpectAtOtherServerAsync(AskAsync(TimeSpan.Zero), silent);
    }

    [Fact]
    public async Task A_lookup_goes_on_to_a_second_server_if_the_first_hangs()
    {
        Task<ConsulReply<PeerAnswer>> call = AskAsync(TimeSpan.Zero);
        using Received hanging = await ReceiveAsync();
        await _time.AdvanceWhenArmedAsync(PeerServer.ProbeInterval);
        using Received probe = await ReceiveAsync();
        await _time.AdvanceWhenArmedAsync(PeerServer.ProbeTimeout);

        await ExpectAtOtherServerAsync(call, hanging);
    }

    [Fact]
    public async Task Blocking_queries_share_a_probe_and_fail_if_it_gets_no_response()
    {
        Task[] calls = [AskAsync(_wait), AskAsync(_wait)];
        using Received first = await ReceiveAsync();
        using Received second = await ReceiveAsync();
        await _time.AdvanceWhenArmedAsync(PeerServer.ProbeInterval, timers: 2);
        using Received probe = await ReceiveAsync();
        await _time.AdvanceWhenArmedAsync(PeerServer.ProbeTimeout);

        Assert.Equal(first.Server, probe.Server);
        Assert.StartsWith("GET /v1/internal/peering/read/health/checks/consul?stale", probe.Line);
        foreach (Task call in calls)
        {
            Assert.Equal("i/o timeout", (await Assert.ThrowsAsync<ConsulException>(() => call.WaitAsync(Eventually.Timeout))).Message);
        }

        await ExpectAtOtherServerAsync(AskAsync(_wait), first);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(500)]
    [InlineData(null)]
    public async Task A_blocking_query_stays_open_while_its_server_responds_to_probes_or_resets_them(int? status)
    {
        Task<ConsulReply<PeerAnswer>> call = AskAsync(_wait);
        using Received query = await ReceiveAsync();
        for (int round = 0; round < 3; round++)
        {
            await _time.AdvanceWhenArmedAsync(PeerServer.ProbeInterval);
            using Received probe = await ReceiveAsync();
            long armedBefore = _time.TimesArmed;
            if (status is null)
            {
                probe.Socket.Close(timeout: 0);
            }
            else
            {
                await probe.RespondAsync(status.Value);
            }

            await Eventually.TrueAsync(() => _time.TimesArmed > armedBefore, "the query waits for another interval");
        }

        await query.RespondAsync(200);
        Assert.Equal(200, (await call.WaitAsync(Eventually.Timeout)).Value.Status);
    }

    [Fact]
    public async Task A_write_that_gets_no_response_is_neither_abandoned_early_nor_repeated()
    {
        Task call = _links.AskAsync(_peer, PeeringApi.End("secret"), TimeSpan.Zero, CancellationToken.None).AsTask();
        using Received hanging = await ReceiveAsync();
        Assert.Equal(1, _time.Armed);
        await _time.AdvanceWhenArmedAsync(TimeSpan.FromSeconds(30));

        await Assert.ThrowsAsync<ConsulException>(() => call.WaitAsync(Eventually.Timeout));
        Assert.DoesNotContain(_accepted, static connection => connection.IsCompleted);
    }

    [Theory]
    [InlineData(SocketError.HostUnreachable, "no route to host")]
    [InlineData(SocketError.NetworkUnreachable, "network is unreachable")]
    [InlineData(SocketError.HostDown, "host is down")]
    public async Task A_probe_connects_again_after_a_timeout_and_ends_the_read_if_the_host_is_unreachable(SocketError error, string reason)
    {
        int connections = 0;
        var options = new ConsulClientOptions
        {
            Address = $"http://east.test:{((IPEndPoint)_servers[0].LocalEndpoint).Port}",
            UseEnvironmentProxy = false,
            ResolveHost = (_, _) => Interlocked.Increment(ref connections) switch
            {
                1 => Task.FromResult<IPAddress[]>([IPAddress.Loopback]),
                2 or 3 => throw new TimeoutException(),
                _ => throw new SocketException((int)error),
            },
        };
        using ConsulClient client = ConsulClient.TryCreate(options, out _)!;
        var server = new PeerServer(client, _time);
        Task call = server.SendAsync(PeeringApi.Read("catalog/services", [], "secret"), _wait, "secret", CancellationToken.None);
        using Received query = await ReceiveAsync();
        await _time.AdvanceWhenArmedAsync(PeerServer.ProbeInterval);

        ConsulException failure = await Assert.ThrowsAsync<ConsulException>(() => call.WaitAsync(Eventually.Timeout));
        Assert.EndsWith(reason, failure.Message);
        Assert.Equal(4, connections);
    }

    private Task<ConsulReply<PeerAnswer>> AskAsync(TimeSpan wait, CancellationToken cancellationToken = default) =>
        _links.AskAsync(_peer, PeeringApi.Read("catalog/services", [], "secret"), wait, cancellationToken).AsTask();

    private async Task ExpectAtOtherServerAsync(Task<ConsulReply<PeerAnswer>> call, Received earlier)
    {
        using Received request = await ReceiveAsync();
        await request.RespondAsync(200);

        Assert.NotEqual(earlier.Server, request.Server);
        Assert.Equal(200, (await call.WaitAsync(Eventually.Timeout)).Value.Status);
    }

    /// <summary>Reads the request of the next connection to any server.</summary>
    private async Task<Received> ReceiveAsync()
    {
        Task<Socket> next = await Task.WhenAny(_accepted).WaitAsync(Eventually.Timeout);
        int server = Array.IndexOf(_accepted, next);
        _accepted[server] = _servers[server].AcceptSocketAsync();
        Socket socket = await next;
        using var reader = new StreamReader(new NetworkStream(socket));
        var head = new List<string>();
        while (await reader.ReadLineAsync() is { Length: > 0 } line)
        {
            head.Add(line);
        }

        return new Received(server, head[0], socket);
    }

    private sealed record Received(int Server, string Line, Socket Socket) : IDisposable
    {
        public Task<int> RespondAsync(int status) =>
            Socket.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status} \r\nConnection: close\r\nContent-Length: 2\r\n\r\n[]"));

        public void Dispose() => Socket.Dispose();
    }
}
