using System.Buffers.Binary;
using System.Net;
using System.Net.Http.Headers;
using System.Threading.Channels;
using Google.Protobuf;
using K8sConsul.Raft;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.RpcServer;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Timing;

namespace K8sConsul.Server.Tests.Rpc;

/// <summary>
/// Servers of two releases work in one cluster while it is upgraded. The bytes were recorded from the first release, which had its own gRPC and
/// no batches of Raft messages.
/// </summary>
public sealed class RollingUpgradeTests
{
    private const string Call = "0a0350555412082f76312f6b762f611a0a0a05666c61677312013722036f6c642a017430013a026e3142036463314a0831302e302e302e315a080a03582d41120162";
    private const string Reply = "08c8011219746578742f706c61696e3b20636861727365743d7574662d38180122140a0e582d436f6e73756c2d496e646578120231322a0474727565";
    private const string TimeoutNow = "010902733202733103";

    private static readonly ApiCall _call = new()
    {
        Method = "PUT",
        Path = "/v1/kv/a",
        Query = { new Pair { Name = "flags", Value = "7" } },
        Body = ByteString.CopyFromUtf8("old"),
        Token = "t",
        Pretty = true,
        SourceNode = "n1",
        SourceDatacenter = "dc1",
        ClientAddress = "10.0.0.1",
        Headers = { new Pair { Name = "X-A", Value = "b" } },
    };

    private static readonly ApiReply _reply = new()
    {
        Status = 200,
        ContentType = "text/plain; charset=utf-8",
        HasContentType = true,
        Headers = { new Pair { Name = "X-Consul-Index", Value = "12" } },
        Body = ByteString.CopyFromUtf8("true"),
    };

    [Fact]
    public void Messages_have_the_bytes_that_the_first_release_writes()
    {
        Same(Call, _call);
        Same(Reply, _reply);
        Same("123c" + Reply, new Piece { Reply = _reply });
        Same("1a0464617461", new Piece { Data = ByteString.CopyFromUtf8("data") });
        Same("0801100518062007", new StatsReply { HasLeader = true, LastContactTicks = 5, LastTerm = 6, LastIndex = 7 });
        Same("0a0d31302e302e302e313a38333030120178", new PeersReply { Addresses = { "10.0.0.1:8300" }, Forming = ByteString.CopyFromUtf8("x") });

        static void Same<T>(string recorded, T message)
            where T : IMessage<T>, new()
        {
            Assert.Equal(recorded, Convert.ToHexStringLower(message.ToByteArray()));
            Assert.Equal(message, new MessageParser<T>(static () => new T()).ParseFrom(Convert.FromHexString(recorded)));
        }
    }

    [Fact]
    public async Task A_server_answers_what_the_first_release_sends()
    {
        await using TestServer server = await TestServer.StartAsync("s1");
        await server.Raft.BootstrapAsync(new RaftConfiguration([new RaftServer(server.Id, server.Address)]));
        Assert.Equal("true\n", ApiReply.Parser.ParseFrom(Assert.Single(await SendAsync(server, "Call", Call))).Body.ToStringUtf8());
        Assert.Equal("old"u8.ToArray(), server.Store.Current.KvGet("a").Entry!.Value);

        // The head of a streamed call, its field and length before it, and one piece of its body.
        byte[][] pieces = await SendAsync(server, "Transfer", "0a42" + Call, "1a0464617461");
        Assert.Equal(200, Piece.Parser.ParseFrom(pieces[0]).Reply.Status);
        Assert.Equal([server.Address], PeersReply.Parser.ParseFrom(Assert.Single(await SendAsync(server, "Peers", ""))).Addresses);
        Assert.True(StatsReply.Parser.ParseFrom(Assert.Single(await SendAsync(server, "Stats", ""))).HasLeader);

        // A member's stream is read to its end, and nothing comes back.
        server.Raft.History.NoteMember(new ServerId("s2"));
        Assert.Empty(await SendAsync(server, "Raft", TimeoutNow, TimeoutNow));
    }

    [Fact]
    public async Task A_peer_of_the_first_release_gets_single_messages_until_it_is_upgraded()
    {
        var heard = Channel.CreateUnbounded<RaftMessage>();
        RpcHost peer = await FakePeers.StartAsync(new FakePeers.OldListener(heard.Writer));
        IPEndPoint at = peer.EndPoint;
        using var pool = new RpcPool(StoppedClock.Instance);
        var log = new CollectingLogger<RaftTransport>();
        var time = new ManualTime();
        await using var transport = new RaftTransport(new ServerId("s1"), pool, (_, _) => at.ToString(), time, log);
        await HearAsync(1, 2, 3);
        await peer.DisposeAsync();
        await Eventually.TrueAsync(() => log.Lines.Count > 0, "the transport has noticed that the stream broke");
        await Eventually.TrueAsync(() => time.Armed == 1, "the transport has dropped what waited, and pauses");
        time.Advance(time.NextDue!.Value);
        peer = await FakePeers.StartAsync(new FakePeers.Listener(heard.Writer), at);
        await HearAsync(4, 5, 6);
        await peer.DisposeAsync();

        async Task HearAsync(params ulong[] terms)
        {
            RaftMessage[] messages = [.. terms.Select(term => new TimeoutNow(new ServerId("s1"), new ServerId("s2"), new Term(term)))];
            transport.Send(messages);
            foreach (RaftMessage message in messages)
            {
                Assert.Equal(message, await heard.Reader.ReadAsync(TestContext.Current.CancellationToken).AsTask().InTimeAsync());
            }
        }
    }

    [Theory]
    [InlineData("1.0")]
    [InlineData("2.0")]
    [InlineData("2.1")]
    public async Task Only_a_peer_that_reads_the_leaders_commit_index_gets_it(string release)
    {
        var heard = Channel.CreateUnbounded<RaftMessage>();
        await using RpcHost peer = await FakePeers.StartAsync(
            release == "1.0" ? new FakePeers.OldListener(heard.Writer) : new FakePeers.Listener(heard.Writer, release == "2.1"));
        using var pool = new RpcPool(StoppedClock.Instance);
        await using var transport = new RaftTransport(
            new ServerId("s1"), pool, (_, _) => peer.EndPoint.ToString(), TimeProvider.System, new CollectingLogger<RaftTransport>());
        var capped = new Heartbeat(new ServerId("s1"), new ServerId("s2"), new Term(1), new LogIndex(3), Round: 1, SentTick: 1);
        Heartbeat whole = capped with { LeaderCommit = new LogIndex(9) };

        transport.Send([whole]);

        RaftMessage received = await heard.Reader.ReadAsync(TestContext.Current.CancellationToken).AsTask().InTimeAsync();
        Assert.Equal(release == "2.1" ? whole : capped, received);
    }

    /// <summary>One call with the headers and frames of the first release. Returns the messages of the answer, whose status is OK.</summary>
    private static async Task<byte[][]> SendAsync(TestServer server, string method, params string[] messages)
    {
        using var client = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{server.Address}/k8sconsul.internal.v1.Internal/{method}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent([.. messages.SelectMany(static message => Frame(Convert.FromHexString(message)))]),
        };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        request.Headers.TryAddWithoutValidation("te", "trailers");
        request.Headers.TryAddWithoutValidation("user-agent", "grpc-k8sconsul/1.8.7");
        request.Headers.TryAddWithoutValidation("grpc-accept-encoding", "identity");
        request.Headers.TryAddWithoutValidation("grpc-timeout", "30S");
        request.Headers.TryAddWithoutValidation("k8sconsul-peer-id", "s2");
        using HttpResponseMessage response = await client.SendAsync(request).InTimeAsync();
        byte[] body = await response.Content.ReadAsByteArrayAsync().InTimeAsync();
        HttpResponseHeaders end = response.TrailingHeaders.Contains("grpc-status") ? response.TrailingHeaders : response.Headers;
        Assert.Equal("0", end.GetValues("grpc-status").Single());
        return [.. Frames(body)];
    }

    private static byte[] Frame(byte[] message)
    {
        byte[] frame = new byte[5 + message.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
        message.CopyTo(frame, 5);
        return frame;
    }

    private static IEnumerable<byte[]> Frames(byte[] body)
    {
        for (int at = 0; at < body.Length;)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(body.AsSpan(at + 1));
            yield return body[(at + 5)..(at + 5 + length)];
            at += 5 + length;
        }
    }
}
