using System.Net;
using System.Net.Sockets;
using K8sConsul.Grpc.Net;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.RpcServer;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Timing;
using Microsoft.AspNetCore.Connections;

namespace K8sConsul.Server.Tests.RpcServer;

public sealed class ConnectionGuardTests
{
    private static readonly TimeSpan _timeout = Eventually.Timeout;

    [Fact]
    public async Task A_connection_that_says_nothing_is_closed()
    {
        await using RpcHost host = await FakePeers.StartAsync(
            new FakePeers.Healthy(),
            FakePeers.Options with { HandshakeTimeout = TimeSpan.FromMilliseconds(50), Time = TimeProvider.System });
        Assert.True(await IsClosedAsync(host));
    }

    [Fact]
    public async Task One_address_cannot_take_all_connections()
    {
        int most = 1;
        await using RpcHost host = await FakePeers.StartAsync(
            new FakePeers.Healthy(), FakePeers.Options with { ConnectionsPerClientMax = () => most });
        using var pool = new RpcPool(StoppedClock.Instance);
        await pool.Client(host.EndPoint.ToString()).StatsAsync(new StatsRequest()).ResponseAsync.InTimeAsync();
        Assert.True(await IsClosedAsync(host));

        // A reload may change the limit.
        most = 0;
        using var another = new RpcPool(StoppedClock.Instance);
        await another.Client(host.EndPoint.ToString()).StatsAsync(new StatsRequest()).ResponseAsync.InTimeAsync();
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(null, true)]
    [InlineData(false, false)]
    public async Task A_connection_has_the_allowance_until_it_is_known_not_to_be_entitled(bool? verdict, bool keepsPlace)
    {
        var guard = new ConnectionsPerClient(() => 1, "limit", new ManualTime(), new CollectingLogger<ConnectionsPerClient>())
        {
            Allowance = new ConnectionAllowance(() => 10),
        };
        var served = new TaskCompletionSource();
        var lookup = new TaskCompletionSource<bool?>();
        List<Task> claims = [];
        ConnectionDelegate accept = guard.Guard(connection =>
        {
            claims.Add(ConnectionAllowance.ClaimAsync(connection.Features, () => lookup.Task));
            return served.Task;
        });

        Assert.True(TryOpen() && TryOpen());
        lookup.SetResult(verdict);
        await Task.WhenAll(claims).InTimeAsync();
        Assert.Equal(keepsPlace, TryOpen());
        served.SetResult();

        bool TryOpen() => !accept(new DefaultConnectionContext { RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, 1) }).IsCompleted;
    }

    [Fact]
    public async Task An_allowance_is_bounded_for_all_local_addresses_together_and_ends_with_a_reload()
    {
        int allowed = 3;
        var guard = new ConnectionsPerClient(() => 1, "limit", new ManualTime(), new CollectingLogger<ConnectionsPerClient>())
        {
            Allowance = new ConnectionAllowance(() => allowed),
        };
        var served = new TaskCompletionSource();
        List<Task> open = [];
        ConnectionDelegate accept = guard.Guard(connection =>
        {
            _ = ConnectionAllowance.ClaimAsync(connection.Features, static () => Task.FromResult<bool?>(true));
            return served.Task;
        });

        Assert.Equal([1, 4, 1], [OpenAll("192.0.2.1"), OpenAll("127.0.0.1"), OpenAll("192.0.2.2")]);
        served.SetResult();
        await Task.WhenAll(open);

        served = new TaskCompletionSource();
        Assert.True(TryOpen("192.0.2.2") && TryOpen("192.0.2.2"));
        allowed = 0;
        Assert.False(TryOpen("192.0.2.2"));
        served.SetResult();
        await Task.WhenAll(open);

        int OpenAll(string address) => Enumerable.Range(0, 10).Count(_ => TryOpen(address));

        bool TryOpen(string address)
        {
            open.Add(accept(new DefaultConnectionContext
            {
                LocalEndPoint = IPEndPoint.Parse("192.0.2.2:8500"),
                RemoteEndPoint = new IPEndPoint(IPAddress.Parse(address), 1),
            }));
            return !open[^1].IsCompleted;
        }
    }

    [Fact]
    public async Task A_connection_beyond_the_limit_is_logged_at_a_bounded_rate()
    {
        var time = new ManualTime();
        var log = new CollectingLogger<ConnectionsPerClient>();
        var served = new TaskCompletionSource();
        ConnectionDelegate accept = new ConnectionsPerClient(() => 1, "http_max_conns_per_client", time, log).Guard(_ => served.Task);
        Task first = ConnectAsync();

        await ConnectAsync();
        await ConnectAsync();
        Assert.EndsWith("http_max_conns_per_client: from=127.0.0.1 limit=1", Assert.Single(log.Lines), StringComparison.Ordinal);
        time.Advance(TimeSpan.FromSeconds(10));
        await ConnectAsync();
        Assert.Equal(2, log.Lines.Count);

        served.SetResult();
        await first;

        Task ConnectAsync() => accept(new DefaultConnectionContext { RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, 1) });
    }

    /// <summary>
    /// Whether the server closes a connection that says nothing: orderly, by a reset, or by a reset that comes before the connect returns.
    /// </summary>
    private static async Task<bool> IsClosedAsync(RpcHost host)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(host.EndPoint);
            return await client.GetStream().ReadAsync(new byte[1]).AsTask().WaitAsync(_timeout) == 0;
        }
        catch (Exception e)
            when ((e as SocketException ?? e.InnerException) is SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            return true;
        }
    }
}
