using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.RpcServer;
using K8sConsul.Server.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Server.Tests.Memory;

/// <summary>Large bodies and responses between agents, over real connections.</summary>
public sealed class LargeForwardingTests
{
    private const int ItemBytes = 100_000;

    private static readonly string _item = new('x', ItemBytes - 3);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_response_larger_than_any_message_comes_from_another_datacenter_in_pieces()
    {
        await using TestServer here = await TestServer.AloneAsync("dc1");
        await using TestServer there = await ListingAsync(items: 400);
        here.OtherDatacenters["dc2"] = [there.Address];
        ApiRequest request = ApiWire.FromCall(Call("dc=dc2"));

        using ApiResponse response = await there.Forwarder.SendAsync(here.Address, request, toLeader: false, streamed: false, Stop);
        using ResponseTransfer transfer = await ResponseTransfer.AdmitAsync(here.Memory, response, "GET", compresses: false, Stop);
        long received = 0;
        await transfer.SendAsync((piece, _) =>
        {
            received += piece.Length;
            Assert.InRange(here.Memory.Reads.UsedBytes + there.Memory.Reads.UsedBytes, 1, 5_000_000);
            return ValueTask.CompletedTask;
        });

        Assert.Equal((200, (400L * ItemBytes) + 1), (response.Status, received));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(30)]
    public async Task A_released_agent_and_a_caller_that_takes_no_stream_get_the_whole_body(int items)
    {
        await using TestServer server = await ListingAsync(items);

        ApiReply released = await server.Pool.Client(server.Address).CallAsync(Call(), cancellationToken: Stop);
        Assert.Equal((200, (items * ItemBytes) + 1), (released.Status, released.Body.Length));
        using (ApiResponse collected = await server.Forwarder.SendAsync(server.Address, Get(), toLeader: false, streamed: false, Stop))
        {
            Assert.True(released.Body.Span.SequenceEqual(collected.Body.Span));
        }

        await Eventually.TrueAsync(() => server.Memory.Reads.UsedBytes == 0, "all memory is given back");
    }

    [Theory]
    [InlineData(200_000, true, false)]
    [InlineData(2_000_000, false, false)]
    [InlineData(2_000_000, true, true)]
    [InlineData(30_000_000, true, false)]
    public async Task A_server_compresses_for_an_agent_only_a_large_body_that_it_can_share(int bytes, bool asks, bool isCompressed)
    {
        byte[] body = RandomNumberGenerator.GetBytes(bytes);
        var shared = new SharedResponse(() => new ApiResponse { FixedBody = body });
        await using TestServer server = await TestServer.AloneAsync("dc1");
        server.Serve(new([new("/v1/kv/", new ApiOperation("GET", ApiScope.Read, Permission.Open, (_, _) => new(shared.NewResponse())))]));
        ApiCall call = ApiWire.ToCall(TestServer.Request("GET", "/v1/kv/", "index=1"), toLeader: false);
        call.Headers.Add(new Pair { Name = RelayedGzip.RequestHeader, Value = asks ? RelayedGzip.Gzip : "br" });

        using ApiResponse response = await server.Forwarder
            .SendAsync(server.Address, ApiWire.FromCall(call), toLeader: false, streamed: false, Stop);
        using var received = new MemoryStream();
        await response.WriteBodyAsync(received, Stop);

        Assert.Equal(isCompressed, RelayedGzip.IsCompressed(response));
        received.Position = 0;
        await using Stream plain = isCompressed ? new GZipStream(received, CompressionMode.Decompress) : received;
        byte[] arrived = new byte[bytes + 1];
        Assert.Equal(bytes, await plain.ReadAtLeastAsync(arrived, arrived.Length, throwOnEndOfStream: false, Stop));
        Assert.True(arrived.AsSpan(0, bytes).SequenceEqual(body));
    }

    [Fact]
    public async Task A_released_agent_is_told_when_a_response_does_not_fit()
    {
        await using TestServer server = await ListingAsync(items: 400);

        ApiReply reply = await server.Pool.Client(server.Address).CallAsync(Call(), cancellationToken: Stop);

        Assert.Equal(503, reply.Status);
        Assert.StartsWith("Not enough memory: the request needs ", reply.Body.ToStringUtf8(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_response_that_the_server_ends_for_its_memory_is_a_refusal_and_no_failure()
    {
        await using TestServer server = await TestServer.AloneAsync("dc1");
        var ended = new ApiResponse { Stream = static (_, _) => throw new ReaderStalledException(gaveWay: true, new IOException()) };
        server.Serve(new([new("/v1/kv/", new ApiOperation("GET", ApiScope.Read, Permission.Open, (_, _) => new(ended)))]));
        ApiRequest request = TestServer.Request("GET", "/v1/kv/", "recurse");

        using ApiResponse response = await server.Forwarder.SendAsync(server.Address, request, toLeader: false, streamed: false, Stop);

        Assert.Equal(429, response.Status);
    }

    [Fact]
    public async Task A_reader_that_leaves_frees_the_memory_of_the_server()
    {
        await using TestServer server = await ListingAsync(items: 400);
        ApiRequest request = ApiWire.FromCall(Call());

        using (await server.Forwarder.SendAsync(server.Address, request, toLeader: false, streamed: false, Stop))
        {
            Assert.NotEqual(0, server.Memory.Reads.UsedBytes);
        }

        await Eventually.TrueAsync(() => server.Memory.Reads.UsedBytes == 0, "all memory is given back");
    }

    /// <summary>A reader can leave in the middle of a message, and the serializer asks for more room until it gets some.</summary>
    [Fact]
    public async Task An_aborted_response_still_has_room_for_the_rest_of_a_message()
    {
        var aborting = new Aborting();
        await using RpcHost host = await FakePeers.StartAsync(aborting);
        await using TestServer caller = await TestServer.StartAsync("caller");

        await Assert.ThrowsAsync<RpcException>(
            () => caller.Pool.Client(host.EndPoint.ToString()).CallAsync(Call(), cancellationToken: Stop).ResponseAsync);

        Assert.NotEqual(0, await aborting.Room.Task.InTimeAsync());
    }

    [Fact]
    public async Task A_read_that_was_too_large_for_a_released_server_is_not_repeated()
    {
        var released = new TooLarge();
        await using RpcHost first = await FakePeers.StartAsync(released);
        await using RpcHost second = await FakePeers.StartAsync(released);
        await using TestServer here = await TestServer.AloneAsync("dc1");
        here.OtherDatacenters["dc2"] = [first.EndPoint.ToString(), second.EndPoint.ToString()];

        (int status, string text) = await here.CallAsync("GET", "/v1/leader", "dc=dc2");

        Assert.Equal((500, "rpc error making call: too large", 1), (status, text, released.Calls));
    }

    [Fact]
    public async Task A_response_that_exceeds_a_message_of_a_released_server_is_refused_with_advice()
    {
        var released = new Oversized();
        await using RpcHost first = await FakePeers.StartAsync(released);
        await using RpcHost second = await FakePeers.StartAsync(released);
        await using TestServer here = await TestServer.AloneAsync("dc1");
        here.OtherDatacenters["dc2"] = [first.EndPoint.ToString(), second.EndPoint.ToString()];

        (int status, string text) = await here.CallAsync("GET", "/v1/leader", "dc=dc2");

        Assert.Equal((503, 1), (status, released.Calls));
        Assert.StartsWith("The response exceeds the 34 MiB that can be passed on in one piece. Ask", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_large_body_is_refused_unread_while_the_server_lacks_memory_and_is_sent_again()
    {
        await using TestServer server = await TestServer.AloneAsync("dc1");
        ApiRequest large = TestServer.Request("PUT", "/v1/kv/large", body: _item);
        MemoryLease others = server.Memory.Writes.Acquire(server.Memory.Writes.CapacityBytes);

        ApiReply released = await server.Pool.Client(server.Address).CallAsync(ApiWire.ToCall(large, toLeader: false), cancellationToken: Stop);
        Assert.Equal(429, released.Status);
        Assert.Null(server.Store.Current.KvGet("large").Entry);
        using ApiResponse small = await server.Forwarder.SendAsync(
            server.Address, TestServer.Request("PUT", "/v1/kv/small", body: "x"), toLeader: false, streamed: false, Stop);
        Assert.Equal(200, small.Status);

        server.Memory.Writes.OnRefused = others.Dispose;
        Task<ApiResponse> sending = server.Forwarder.SendAsync(server.Address, large, toLeader: false, streamed: false, Stop).InTimeAsync();
        await server.ElapseAsync(TimeSpan.FromMilliseconds(50));
        using ApiResponse repeated = await sending;
        Assert.Equal((200, "true"), (repeated.Status, Encoding.UTF8.GetString(repeated.Body.Span)));
    }

    [Fact]
    public async Task A_long_result_of_a_check_is_taken_while_other_writes_hold_all_their_memory()
    {
        await using TestServer server = await TestServer.AloneAsync("dc1");
        var echo = new ApiOperation(
            "PUT", ApiScope.Leader, Permission.Open, static (request, _) => new(ApiResponse.Bytes(200, null, request.Body.Span)));
        server.Serve(new ApiRouter([new ApiRoute("/v1/catalog/register", echo)]));
        ApiCall result = ApiWire.ToCall(TestServer.Request("PUT", "/v1/catalog/register", body: _item), toLeader: false);
        ApiCall longKey = ApiWire.ToCall(TestServer.Request("PUT", "/v1/kv/" + new string('k', 200), body: _item), toLeader: false);
        using (server.Memory.Writes.Acquire(server.Memory.Writes.CapacityBytes))
        {
            Assert.Equal(_item, (await server.Pool.Client(server.Address).CallAsync(result, cancellationToken: Stop)).Body.ToStringUtf8());
            Assert.Equal(429, (await server.Pool.Client(server.Address).CallAsync(longKey, cancellationToken: Stop)).Status);
        }

        await Eventually.TrueAsync(() => server.Memory.BodyBytes == 0, "all memory is given back");
    }

    [Fact]
    public async Task A_response_that_fails_after_its_head_does_not_end_as_a_complete_one()
    {
        await using TestServer server = await TestServer.AloneAsync("dc1");
        int[] items = [.. Enumerable.Range(0, 10)];
        server.OnEcho = request => ApiResponse.Json(request, json => RecordJson.WriteList(
            json, items, static (json, item) => json.String(item < 8 ? _item : throw ApiRefusedException.Failed("broken"))));

        await Assert.ThrowsAsync<RpcException>(
            () => server.Forwarder.SendAsync(server.Address, Get(), toLeader: false, streamed: false, Stop).AsTask());

        await Eventually.TrueAsync(() => server.Memory.Reads.UsedBytes == 0, "all memory is given back");
    }

    [Fact]
    public async Task Large_bodies_do_not_share_a_connection_with_small_requests()
    {
        var peer = new ConnectionRecorder();
        await using RpcHost host = await FakePeers.StartAsync(peer);
        await using TestServer sender = await TestServer.AloneAsync("dc1");

        List<string> small = [];
        List<string> large = [];
        for (int i = 0; i < 10; i++)
        {
            small.Add(await ConnectionOfAsync("x"));
            large.Add(await ConnectionOfAsync(_item));
        }

        Assert.Empty(small.Intersect(large));

        // A lane can have more than one connection. .NET gives a new connection to its first call before it adds it to the pool,
        // and a call in between opens another.
        Assert.InRange(small.Distinct().Count(), 1, small.Count / 2);
        Assert.InRange(large.Distinct().Count(), 1, large.Count / 2);

        async Task<string> ConnectionOfAsync(string body)
        {
            ApiRequest request = TestServer.Request("PUT", "/v1/kv/key", body: body);
            (await sender.Forwarder.SendAsync(host.EndPoint.ToString(), request, toLeader: false, streamed: false, Stop)).Dispose();
            return peer.Connections[^1];
        }
    }

    private static ApiRequest Get(string query = "") => TestServer.Request("GET", "/v1/leader", query);

    private static ApiCall Call(string query = "") => ApiWire.ToCall(Get(query), toLeader: false);

    private static async Task<TestServer> ListingAsync(int items)
    {
        TestServer server = await TestServer.AloneAsync("dc2");
        string[] list = [.. Enumerable.Repeat(_item, items)];
        server.OnEcho = request => ApiResponse.Json(request, json => RecordJson.WriteList(json, list, static (json, item) => json.String(item)));
        return server;
    }

    private sealed class ConnectionRecorder : Internal.InternalBase
    {
        /// <summary>The address and port from which each call came.</summary>
        public List<string> Connections { get; } = [];

        public override Task<ApiReply> Call(ApiCall request, ServerCallContext context)
        {
            Connections.Add(context.Peer);
            return Task.FromResult(new ApiReply { Status = 200 });
        }
    }

    private sealed class Aborting : Internal.InternalBase
    {
        public TaskCompletionSource<int> Room { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async Task<ApiReply> Call(ApiCall request, ServerCallContext context)
        {
            HttpContext http = context.GetHttpContext();
            await http.Response.StartAsync();
            http.Abort();
            Room.SetResult(http.Response.BodyWriter.GetMemory().Length);
            return new ApiReply();
        }
    }

    private sealed class Oversized : Internal.InternalBase
    {
        public int Calls { get; private set; }

        public override Task<ApiReply> Call(ApiCall request, ServerCallContext context)
        {
            Calls++;
            return Task.FromResult(new ApiReply { Status = 200, Body = UnsafeByteOperations.UnsafeWrap(new byte[40_000_000]) });
        }
    }

    private sealed class TooLarge : Internal.InternalBase
    {
        public int Calls { get; private set; }

        public override Task<ApiReply> Call(ApiCall request, ServerCallContext context)
        {
            Calls++;
            throw new RpcException(new Status(StatusCode.ResourceExhausted, "too large"));
        }
    }
}
