using System.Net;
using System.Net.Sockets;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Peering;

namespace K8sConsul.Server.Tests.Peering;

public sealed class PeerLinksTests : IDisposable
{
    private static readonly TimeSpan _wait = TimeSpan.FromMinutes(5);

    private readonly PeerServers _servers = new();
    private readonly ManualTime _time = new();
    private readonly PeerLinks _links;

    public PeerLinksTests() => _links = new PeerLinks(seed: 1, _time);

    public void Dispose() => _servers.Dispose();

    [Fact]
    public async Task A_server_that_stayed_silent_until_the_caller_gave_up_is_asked_last()
    {
        using var caller = new CancellationTokenSource();
        Task call = AskAsync(TimeSpan.Zero, caller.Token);
        using PeerRequest silent = await _servers.ReceiveAsync();
        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);

        await ExpectAtOtherServerAsync(AskAsync(TimeSpan.Zero), silent);
    }

    [Fact]
    public async Task A_lookup_goes_on_to_a_second_server_if_the_first_hangs()
    {
        Task<ConsulReply<PeerAnswer>> call = AskAsync(TimeSpan.Zero);
        using PeerRequest hanging = await _servers.ReceiveAsync();
        await _time.AdvanceWhenArmedAsync(PeerServer.ProbeInterval);
        using PeerRequest probe = await _servers.ReceiveAsync();
        await _time.AdvanceWhenArmedAsync(PeerServer.ProbeTimeout);

        await ExpectAtOtherServerAsync(call, hanging);
    }

    [Fact]
    public async Task Blocking_queries_share_a_probe_and_fail_if_it_gets_no_response()
    {
        Task[] calls = [AskAsync(_wait), AskAsync(_wait)];
        using PeerRequest first = await _servers.ReceiveAsync();
        using PeerRequest second = await _servers.ReceiveAsync();
        await _time.AdvanceWhenArmedAsync(PeerServer.ProbeInterval, timers: 2);
        using PeerRequest probe = await _servers.ReceiveAsync();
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
        using PeerRequest query = await _servers.ReceiveAsync();
        for (int round = 0; round < 3; round++)
        {
            await _time.AdvanceWhenArmedAsync(PeerServer.ProbeInterval);
            using PeerRequest probe = await _servers.ReceiveAsync();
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
        Task call = _links.AskAsync(_servers.Peering, PeeringApi.End("secret"), TimeSpan.Zero, CancellationToken.None).AsTask();
        using PeerRequest hanging = await _servers.ReceiveAsync();
        Assert.Equal(1, _time.Armed);
        await _time.AdvanceWhenArmedAsync(TimeSpan.FromSeconds(30));

        await Assert.ThrowsAsync<ConsulException>(() => call.WaitAsync(Eventually.Timeout));
        Assert.False(_servers.HasUnreadConnection);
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
            Address = $"http://east.test:{_servers.FirstPort}",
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
        using PeerRequest query = await _servers.ReceiveAsync();
        await _time.AdvanceWhenArmedAsync(PeerServer.ProbeInterval);

        ConsulException failure = await Assert.ThrowsAsync<ConsulException>(() => call.WaitAsync(Eventually.Timeout));
        Assert.EndsWith(reason, failure.Message);
        Assert.Equal(4, connections);
    }

    private Task<ConsulReply<PeerAnswer>> AskAsync(TimeSpan wait, CancellationToken cancellationToken = default) =>
        _links.AskAsync(_servers.Peering, PeeringApi.Read("catalog/services", [], "secret"), wait, cancellationToken).AsTask();

    private async Task ExpectAtOtherServerAsync(Task<ConsulReply<PeerAnswer>> call, PeerRequest earlier)
    {
        using PeerRequest request = await _servers.ReceiveAsync();
        await request.RespondAsync(200);

        Assert.NotEqual(earlier.Server, request.Server);
        Assert.Equal(200, (await call.WaitAsync(Eventually.Timeout)).Value.Status);
    }
}
