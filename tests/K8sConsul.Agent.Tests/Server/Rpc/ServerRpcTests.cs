using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.Grpc;
using K8sConsul.Raft;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.RpcServer;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Rpc;

/// <summary>Servers that speak with each other over loopback connections.</summary>
public sealed class ServerRpcTests : IAsyncLifetime
{
    /// <summary>A sixteenth of the time for which a <see cref="TestServer"/> holds a call.</summary>
    private static readonly TimeSpan _firstRetryPause = TimeSpan.FromSeconds(30) / 16;

    private readonly List<TestServer> _servers = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (TestServer server in _servers)
        {
            await server.DisposeAsync();
        }
    }

    [Fact]
    public async Task Whatever_server_is_asked_the_leader_writes_and_every_server_reads_it()
    {
        await ClusterAsync();
        for (int i = 0; i < 10; i++)
        {
            TestServer at = _servers[i % 3];
            Assert.Equal((200, "true"), await at.CallAsync("PUT", $"/v1/kv/k{i}", body: $"value {i}"));
            foreach (TestServer server in _servers)
            {
                Assert.Equal((200, $"value {i}"), await server.CallAsync("GET", $"/v1/kv/k{i}", i % 2 == 0 ? "raw" : "raw&consistent"));
            }
        }
    }

    [Fact]
    public async Task Each_server_tells_where_it_stands_and_who_is_away_is_left_out()
    {
        await ClusterAsync();
        TestServer leader = await TestServer.LeaderAsync(_servers);
        await leader.CallAsync("PUT", "/v1/kv/a");
        TestServer away = _servers.Find(server => server != leader)!;
        List<ServerParts> all = [.. _servers.Select(Parts)];
        var log = new CollectingLogger<StatsFetcher>();
        var fetcher = new StatsFetcher(leader.Raft, leader.Id, leader.Pool, TimeSpan.FromSeconds(10), log);
        IReadOnlyDictionary<ServerId, ServerStats> stats = await fetcher.FetchAsync(all, TestContext.Current.CancellationToken).InTimeAsync();
        Assert.Equal(3, stats.Count);
        Assert.Equal(TimeSpan.Zero, stats[leader.Id].LastContact);
        Assert.All(stats.Values, s => Assert.True(s.LastContact >= TimeSpan.Zero && s.LastEntry.Term == stats[leader.Id].LastEntry.Term));
        await away.DisposeAsync();
        _servers.Remove(away);
        stats = await fetcher.FetchAsync(all, TestContext.Current.CancellationToken).InTimeAsync();
        Assert.Equal(2, stats.Count);
        Assert.DoesNotContain(away.Id, stats.Keys);
        await fetcher.FetchAsync(all, TestContext.Current.CancellationToken).InTimeAsync();
        Assert.Contains("error getting server health", Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_that_never_heard_a_leader_says_so()
    {
        TestServer server = await StartAsync("s1");
        ServerStats stats = await server.Raft.StatsAsync().InTimeAsync();
        Assert.Equal((null, default), (stats.LastContact, stats.LastEntry));
        Assert.Equal(stats, StatsFetcher.FromWire(StatsFetcher.ToWire(stats)));
    }

    private static ServerParts Parts(TestServer server)
    {
        IPEndPoint at = IPEndPoint.Parse(server.Address);
        Assert.True(ServerParts.TryParse(Members.Server(server.Id.Value!, at.Address.ToString(), id: server.Id.Value, port: at.Port), out ServerParts parts));
        return parts;
    }

    [Fact]
    public async Task Calls_of_routes_and_datacenters_that_are_not_there_are_refused()
    {
        TestServer server = await StartAsync("s1");
        Assert.Equal(404, (await server.CallAsync("GET", "/v1/nothing")).Status);
        Assert.Equal(404, (await server.CallAsync("POST", "/v1/kv/a")).Status);
        Assert.Equal((500, "No path to datacenter"), await server.CallAsync("GET", "/v1/kv/a", "dc=mars"));
        Assert.Equal((400, "Invalid index"), await server.CallAsync("GET", "/v1/kv/a", "index=x"));
    }

    [Theory]
    [InlineData("PUT", "")]
    [InlineData("GET", "")]
    [InlineData("GET", "consistent")]
    [InlineData("GET", "stale")]
    public async Task Without_a_leader_calls_are_held_and_then_fail_in_Consuls_words(string method, string query)
    {
        TestServer server = await StartAsync("s1", TimeSpan.FromMilliseconds(320));
        Task<(int, string)> held = server.CallAsync(method, "/v1/kv/a", query);

        // The pauses double from a sixteenth of the hold, and the last is what is left of it.
        foreach (int milliseconds in (int[])[20, 40, 80, 160, 20])
        {
            Assert.False(held.IsCompleted, "it did not hold the call");
            Assert.Equal(milliseconds, (await server.ElapseAsync(TimeSpan.FromMilliseconds(milliseconds))).TotalMilliseconds);
        }

        Assert.Equal((500, "No cluster leader"), await held);
    }

    [Fact]
    public async Task A_call_that_is_held_goes_on_when_a_leader_is_elected()
    {
        TestServer server = await StartAsync("s1");
        Task<(int, string)> writing = server.CallAsync("PUT", "/v1/kv/a", body: "x");
        Task<(int, string)> reading = server.CallAsync("GET", "/v1/kv/b", "raw");
        await server.Raft.BootstrapAsync(new RaftConfiguration([new RaftServer(server.Id, server.Address)]));
        Assert.Equal((200, "true"), await writing);
        Assert.Equal((404, ""), await reading);
    }

    /// <summary>A call that was forwarded once is not forwarded again: two servers that believe in each other must not play ball with it.</summary>
    [Fact]
    public async Task A_forwarded_call_is_refused_by_who_does_not_lead()
    {
        await ClusterAsync();
        TestServer leader = await TestServer.LeaderAsync(_servers);
        TestServer follower = _servers.First(s => s != leader);
        RpcException refused = await Assert.ThrowsAsync<RpcException>(() => leader.Forwarder
            .SendAsync(follower.Address, TestServer.Request("PUT", "/v1/kv/a"), toLeader: true, streamed: false, default).InTimeAsync());
        Assert.Equal((StatusCode.FailedPrecondition, "node is not the leader"), (refused.StatusCode, refused.Status.Detail));
        Assert.Null(leader.Store.Current.KvGet("a").Entry);
    }

    [Fact]
    public async Task A_server_that_looks_for_the_leader_in_the_wrong_place_finds_it_later()
    {
        await ClusterAsync();
        TestServer leader = await TestServer.LeaderAsync(_servers);
        TestServer[] followers = [.. _servers.Where(s => s != leader)];
        int free = FreePort();
        int asked = 0;
        followers[0].Believes = _ => Interlocked.Increment(ref asked) switch
        {
            1 => followers[1].Address,
            2 => $"127.0.0.1:{free}",
            _ => leader.Address,
        };
        Task<(int, string)> writing = followers[0].CallAsync("PUT", "/v1/kv/a", body: "x");
        await followers[0].ElapseAsync(_firstRetryPause);
        await followers[0].ElapseAsync(2 * _firstRetryPause);
        Assert.Equal((200, "true"), await writing);
        Assert.Equal(3, asked);
        Assert.NotNull(leader.Store.Current.KvGet("a").Entry);
    }

    /// <summary>The leader may have done it before it broke off: to do it twice would be worse than to say so.</summary>
    [Fact]
    public async Task A_write_whose_outcome_is_unknown_is_not_repeated()
    {
        await ClusterAsync();
        TestServer leader = await TestServer.LeaderAsync(_servers);
        TestServer follower = _servers.First(s => s != leader);
        int calls = 0;
        await using RpcHost broken = await FakePeers.StartAsync(new FakePeers.BreaksOff(() => Interlocked.Increment(ref calls)));
        follower.Believes = _ => broken.EndPoint.ToString();
        string error = $"rpc error making call: broken off (the server at {broken.EndPoint})";
        Assert.Equal((500, error), await follower.CallAsync("PUT", "/v1/kv/a", body: "x"));
        Assert.Equal(1, calls);
    }

    [Fact]
    public async Task A_read_that_broke_on_the_way_is_asked_again()
    {
        await ClusterAsync();
        TestServer leader = await TestServer.LeaderAsync(_servers);
        TestServer follower = _servers.First(s => s != leader);
        int calls = 0;
        leader.OnEcho = _ => ApiResponse.Text(200, "read");
        await using RpcHost broken = await FakePeers.StartAsync(new FakePeers.BreaksOff(() =>
        {
            Interlocked.Increment(ref calls);
            follower.Believes = null;
        }));
        follower.Believes = _ => broken.EndPoint.ToString();
        Task<(int, string)> reading = follower.CallAsync("GET", "/v1/leader");
        await follower.ElapseAsync(_firstRetryPause);
        Assert.Equal((200, "read"), await reading);
        Assert.Equal(1, calls);
    }

    [Fact]
    public async Task Who_goes_away_ends_the_forwarded_call_at_the_other_server_too()
    {
        await ClusterAsync();
        TestServer leader = await TestServer.LeaderAsync(_servers);
        using var gone = new CancellationTokenSource();
        Task<ApiResponse> reading = leader.Forwarder.SendAsync(
            leader.Address, TestServer.Request("GET", "/v1/kv/a", "index=1000000"), toLeader: false, streamed: false, gone.Token).AsTask();
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(reading.InTimeAsync);
    }

    [Fact]
    public async Task A_streamed_call_carries_large_bodies_both_ways()
    {
        await ClusterAsync();
        TestServer leader = await TestServer.LeaderAsync(_servers);
        byte[] sent = new byte[5_000_000];
        new Random(3).NextBytes(sent);
        leader.OnEcho = request => new ApiResponse
        {
            ContentType = "application/binary",
            Stream = async (output, stop) =>
            {
                // As a restore does: all is read before anything is answered, for the caller sends all before it listens.
                using var whole = new MemoryStream();
                await request.BodyStream!.CopyToAsync(whole, stop);
                await output.WriteAsync(whole.ToArray(), stop);
            },
        };
        using ApiResponse answer = await _servers.First(s => s != leader).Api.InvokeAsync(
            TestServer.Request("PUT", "/v1/echo", stream: new MemoryStream(sent)), default).InTimeAsync();
        using var received = new MemoryStream();
        await answer.Stream!(received, default).InTimeAsync();
        Assert.Equal((200, "application/binary"), (answer.Status, answer.ContentType));
        Assert.Equal(sent, received.ToArray());
    }

    [Fact]
    public async Task The_text_of_a_refused_streamed_call_arrives()
    {
        await ClusterAsync();
        _servers.ForEach(static server => server.OnEcho = static _ => ApiResponse.Text(500, "no such archive"));
        TestServer leader = await TestServer.LeaderAsync(_servers);
        using ApiResponse answer = await _servers.First(s => s != leader).Api.InvokeAsync(
            TestServer.Request("PUT", "/v1/echo", stream: new MemoryStream([1])), default).InTimeAsync();
        using var received = new MemoryStream();
        await (answer.Stream?.Invoke(received, default) ?? received.WriteAsync(answer.Body).AsTask()).InTimeAsync();
        Assert.Equal((500, "no such archive"), (answer.Status, System.Text.Encoding.UTF8.GetString(received.ToArray())));
    }

    [Fact]
    public async Task Who_is_refused_before_the_body_was_read_learns_why()
    {
        // More than the windows of HTTP/2 take: the rest is still to be sent when the answer comes.
        const int BodyBytes = 16 * 1024 * 1024;
        await ClusterAsync();
        _servers.ForEach(static server => server.OnEcho = static _ => ApiResponse.Text(403, "not for you"));
        TestServer leader = await TestServer.LeaderAsync(_servers);
        using ApiResponse answer = await _servers.First(s => s != leader).Api.InvokeAsync(
            TestServer.Request("PUT", "/v1/echo", stream: new MemoryStream(new byte[BodyBytes])), default).InTimeAsync();
        using var received = new MemoryStream();
        await (answer.Stream?.Invoke(received, default) ?? received.WriteAsync(answer.Body).AsTask()).InTimeAsync();
        Assert.Equal((403, "not for you"), (answer.Status, System.Text.Encoding.UTF8.GetString(received.ToArray())));
    }

    [Fact]
    public async Task When_the_reader_of_a_stream_goes_away_its_writer_ends()
    {
        await ClusterAsync();
        var ended = new TaskCompletionSource();
        foreach (TestServer server in _servers)
        {
            server.OnEcho = _ => new ApiResponse { Stream = WriteAsync };
        }

        TestServer leader = await TestServer.LeaderAsync(_servers);
        ApiResponse answer = await _servers.First(s => s != leader).Api.InvokeAsync(
            TestServer.Request("PUT", "/v1/echo", stream: new MemoryStream([1])), default).InTimeAsync();

        // It goes when it has seen something: who goes before the writer has begun leaves none that could end.
        using var full = new MemoryStream(new byte[1]);
        await Assert.ThrowsAsync<NotSupportedException>(() => answer.Stream!(full, default).InTimeAsync());
        answer.Dispose();
        await ended.Task.InTimeAsync();

        async Task WriteAsync(Stream output, CancellationToken stop)
        {
            try
            {
                byte[] piece = new byte[64 * 1024];
                while (true)
                {
                    await output.WriteAsync(piece, stop);
                }
            }
            finally
            {
                ended.TrySetResult();
            }
        }
    }

    [Fact]
    public async Task A_message_beyond_the_bound_is_refused_and_the_server_goes_on()
    {
        TestServer server = await StartAsync("s1");
        await server.Raft.BootstrapAsync(new RaftConfiguration([new RaftServer(server.Id, server.Address)]));
        using var channel = new GrpcConnection { MessageBytesMax = 2 * InternalService.MessageBytesMax }
            .Open("127.0.0.1", IPEndPoint.Parse(server.Address).Port, StoppedClock.Instance);
        var call = new ApiCall { Method = "PUT", Path = "/v1/kv/a", Body = ByteString.CopyFrom(new byte[InternalService.MessageBytesMax + 1]) };
        RpcException refused = await Assert.ThrowsAsync<RpcException>(() => new Internal.InternalClient(channel).CallAsync(call).ResponseAsync.InTimeAsync());
        Assert.Equal(StatusCode.ResourceExhausted, refused.StatusCode);
        Assert.Equal((200, "true"), await server.CallAsync("PUT", "/v1/kv/a", body: "x"));
    }

    [Theory]
    [InlineData(null, "", StatusCode.InvalidArgument)]
    [InlineData("s2", "garbage", StatusCode.InvalidArgument)]
    [InlineData("s2", "another", StatusCode.PermissionDenied)]
    [InlineData("s2", "misaddressed", StatusCode.NotFound)]
    public async Task A_raft_stream_that_is_not_its_peers_is_cut_off(string? peer, string message, StatusCode code)
    {
        TestServer server = await StartAsync("s1");
        var headers = new Metadata();
        if (peer is not null)
        {
            headers.Add(InternalService.PeerIdKey, peer);
        }

        var bytes = new ArrayBufferWriter<byte>();
        if (message == "another")
        {
            RaftMessageCodec.Encode(new TimeoutNow(new ServerId("s3"), server.Id, new Term(1)), bytes);
        }
        else if (message == "misaddressed")
        {
            RaftMessageCodec.Encode(new TimeoutNow(new ServerId("s2"), new ServerId("s3"), new Term(1)), bytes);
        }
        else
        {
            bytes.Write("garbage"u8);
        }

        using var pool = new RpcPool(StoppedClock.Instance);
        using AsyncDuplexStreamingCall<RaftBatch, RaftAccepted> call = pool.Client(server.Address).RaftBatches(headers);
        RpcException cut = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            // A stream without a peer is refused at once, and a write would race with that.
            if (peer is not null)
            {
                await call.RequestStream.WriteAsync(new RaftBatch { Messages = { ByteString.CopyFrom(bytes.WrittenSpan) } }).InTimeAsync();
            }

            if (message == "misaddressed")
            {
                await server.ElapseAsync(TimeSpan.FromSeconds(1));
            }

            while (await call.ResponseStream.MoveNext().InTimeAsync())
            {
                // It takes batches, before it has seen one.
            }
        });
        Assert.Equal(code, cut.StatusCode);
    }

    /// <summary>Answers go to whoever claims to be a peer: strangers must not make the server keep a stream for each.</summary>
    [Fact]
    public async Task Messages_to_strangers_and_to_peers_without_an_address_are_dropped()
    {
        using var pool = new RpcPool(StoppedClock.Instance);
        await using var transport = new RaftTransport(
            new ServerId("s1"), pool, (id, _) => id.Value == "odd" ? "no address" : null, TimeProvider.System, NullLogger<RaftTransport>.Instance);
        for (int i = 0; i < 1000; i++)
        {
            transport.Send([new TimeoutNow(new ServerId("s1"), new ServerId($"stranger{i}"), new Term(1))]);
        }

        Assert.Equal(0, transport.StreamCount);
        transport.Send([new TimeoutNow(new ServerId("s1"), new ServerId("odd"), new Term(1))]);
        Assert.Equal(1, transport.StreamCount);
        transport.Configure(RaftConfiguration.Empty);
        Assert.Equal(0, transport.StreamCount);
    }

    [Fact]
    public async Task A_peer_that_has_moved_is_dialled_again_although_its_former_address_responds()
    {
        var heard = System.Threading.Channels.Channel.CreateUnbounded<RaftMessage>();
        var heardElsewhere = System.Threading.Channels.Channel.CreateUnbounded<RaftMessage>();
        await using RpcHost here = await FakePeers.StartAsync(new FakePeers.Listener(heard.Writer));
        await using RpcHost elsewhere = await FakePeers.StartAsync(new FakePeers.Listener(heardElsewhere.Writer));
        using var pool = new RpcPool(StoppedClock.Instance);
        IPEndPoint at = here.EndPoint;
        await using var transport = new RaftTransport(
            new ServerId("s1"), pool, (_, _) => at.ToString(), TimeProvider.System, NullLogger<RaftTransport>.Instance);
        var message = new TimeoutNow(new ServerId("s1"), new ServerId("s2"), new Term(1));
        transport.Send([message]);
        Assert.Equal(message, await heard.Reader.ReadAsync(TestContext.Current.CancellationToken).AsTask().InTimeAsync());

        at = elsewhere.EndPoint;
        transport.Send([message]);

        Assert.Equal(message, await heardElsewhere.Reader.ReadAsync(TestContext.Current.CancellationToken).AsTask().InTimeAsync());
        Assert.Equal(1, transport.StreamCount);
    }

    /// <summary>A peer restarts while there is nothing to say to it. Goal: the first message after that, such as a vote asked for, is not lost.</summary>
    [Fact]
    public async Task A_stream_that_broke_while_it_was_idle_loses_no_message()
    {
        var heard = System.Threading.Channels.Channel.CreateUnbounded<RaftMessage>();
        RpcHost peer = await FakePeers.StartAsync(new FakePeers.Listener(heard.Writer));
        IPEndPoint at = peer.EndPoint;
        using var pool = new RpcPool(StoppedClock.Instance);
        var log = new CollectingLogger<RaftTransport>();
        var time = new ManualTime();
        await using var transport = new RaftTransport(new ServerId("s1"), pool, (_, _) => at.ToString(), time, log);
        for (int restart = 0; restart < 3; restart++)
        {
            var message = new TimeoutNow(new ServerId("s1"), new ServerId("s2"), new Term((ulong)restart + 1));
            transport.Send([message]);
            Assert.Equal(message, await heard.Reader.ReadAsync(TestContext.Current.CancellationToken).AsTask().InTimeAsync());
            await peer.DisposeAsync();
            await Eventually.TrueAsync(() => log.Lines.Count == restart + 1, "the transport has noticed that the stream broke, with nothing to send");
            await Eventually.TrueAsync(() => time.Armed == 1, "the transport has dropped what waited, and pauses");
            time.Advance(time.NextDue!.Value);
            peer = await FakePeers.StartAsync(new FakePeers.Listener(heard.Writer), at);
        }

        await peer.DisposeAsync();
    }

    /// <summary>Goal: a server that was killed and started again hears its leader again, however much the leader was just telling it.</summary>
    [Fact]
    public async Task A_peer_that_dies_while_it_is_written_to_is_written_to_again()
    {
        var heard = System.Threading.Channels.Channel.CreateUnbounded<RaftMessage>();
        await using RpcHost peer = await FakePeers.StartAsync(new FakePeers.Listener(heard.Writer));
        await using var link = new CuttableLink(peer.EndPoint);
        using var pool = new RpcPool(StoppedClock.Instance);
        await using var transport = new RaftTransport(new ServerId("s1"), pool, (_, _) => link.EndPoint.ToString(), TimeProvider.System, NullLogger<RaftTransport>.Instance);
        for (ulong death = 1; death <= 15; death++)
        {
            var message = new TimeoutNow(new ServerId("s1"), new ServerId("s2"), new Term(death));
            Task<bool> arrived = ArrivesAsync(message);
            while (!arrived.IsCompleted)
            {
                transport.Send([message]);
                await Task.Yield();
            }

            Assert.True(await arrived);
            for (int i = 0; i < 200; i++)
            {
                transport.Send([message]);
                if (i == 100)
                {
                    link.Cut();
                }
            }
        }

        async Task<bool> ArrivesAsync(RaftMessage message)
        {
            using var timeout = new CancellationTokenSource(Eventually.Timeout);
            try
            {
                while (await heard.Reader.ReadAsync(timeout.Token) != message)
                {
                    // From before the connection broke.
                }

                return true;
            }
            catch (OperationCanceledException)
            {
                return false;
            }
        }
    }

    [Fact]
    public async Task A_server_tells_its_peers()
    {
        TestServer server = await StartAsync("s1");
        Assert.Empty((await server.Pool.Client(server.Address).PeersAsync(new PeersRequest()).ResponseAsync.InTimeAsync()).Addresses);
        await server.Raft.BootstrapAsync(new RaftConfiguration([new RaftServer(server.Id, server.Address)]));
        Assert.Equal([server.Address], (await server.Pool.Client(server.Address).PeersAsync(new PeersRequest()).ResponseAsync.InTimeAsync()).Addresses);
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private async Task ClusterAsync() => _servers.AddRange(await TestServer.ClusterAsync());

    private async Task<TestServer> StartAsync(string id, TimeSpan? hold = null)
    {
        TestServer server = await TestServer.StartAsync(id, new ConcurrentDictionary<string, string>(), hold);
        _servers.Add(server);
        return server;
    }
}
