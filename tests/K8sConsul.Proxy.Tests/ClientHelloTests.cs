using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests;

public sealed class ClientHelloTests
{
    private const string Name = "v1.db.default.dc2.internal.example.consul";

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(100)]
    [InlineData(16384)]
    public async Task The_names_are_found_in_records_of_any_size_that_arrive_byte_by_byte(int recordBytes)
    {
        byte[] sent = Hellos.InRecordsOf(recordBytes, await Hellos.ForAsync(Name));
        var records = new HelloRecords();

        for (int count = 0; count < sent.Length; count++)
        {
            Assert.False(records.TryJoin(sent.AsMemory(0, count), out _));
            Assert.InRange(records.BytesNeeded, count + 1, sent.Length);
        }

        Assert.True(records.TryJoin(sent, out ReadOnlyMemory<byte> hello));
        Assert.Equal(Name, ClientHello.ServerName(hello.Span));
        Assert.True(ClientHello.Offers(hello.Span, SslApplicationProtocol.Http2.Protocol.Span));
    }

    [Fact]
    public async Task Peeking_leaves_every_byte_for_the_next_reader()
    {
        byte[] sent = [.. Hellos.InRecordsOf(1, await Hellos.ForAsync(Name)), .. "more"u8];
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using NetworkStream client = await MeshTest.ConnectAsync(((IPEndPoint)listener.LocalEndpoint).Port);
        using var link = new Link(await listener.AcceptSocketAsync());

        Task<ReadOnlyMemory<byte>> peeking = ClientHello.PeekAsync(link.Plain, CancellationToken.None).AsTask();
        foreach (byte[] segment in sent.Chunk(7))
        {
            await client.WriteAsync(segment);
        }

        Assert.Equal(Name, ClientHello.ServerName((await peeking.InTimeAsync()).Span));
        byte[] read = new byte[sent.Length];
        await link.Stream.ReadExactlyAsync(read);
        Assert.Equal(sent, read);
    }

    [Fact]
    public async Task A_health_check_that_ends_with_a_reset_has_no_hello_and_is_no_failure()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using NetworkStream client = await MeshTest.ConnectAsync(((IPEndPoint)listener.LocalEndpoint).Port);
        using var link = new Link(await listener.AcceptSocketAsync());

        client.Socket.Close(timeout: 0);

        Assert.True((await ClientHello.PeekAsync(link.Plain, CancellationToken.None).AsTask().InTimeAsync()).IsEmpty);
    }

    [Theory]
    [InlineData("1603010000", "malformed")]
    [InlineData("1603014001", "malformed")]
    [InlineData("160301000101" + "1703030001", "malformed")]
    [InlineData("160301000402000000", "not a ClientHello")]
    [InlineData("160301000401008000", "more than")]
    public void A_damaged_or_huge_message_is_refused_before_it_is_complete(string hex, string error)
    {
        var records = new HelloRecords();

        Assert.Contains(error, Assert.Throws<AuthenticationException>(() => records.TryJoin(Convert.FromHexString(hex), out _)).Message);
    }

    [Fact]
    public void The_headers_of_small_records_count_toward_the_bound()
    {
        byte[] sent = Hellos.InRecordsOf(1, [22, 3, 1, 0, 0, 1, 0, 0x20, 0, .. new byte[0x2000]]);
        var records = new HelloRecords();

        Assert.Throws<AuthenticationException>(() => records.TryJoin(sent, out _));
    }

    [Fact]
    public async Task A_server_name_that_is_absent_cut_or_not_printable_is_none()
    {
        byte[] hello = await Hellos.ForAsync(Name);
        int start = hello.AsSpan().IndexOf("v1.db"u8);

        Assert.Null(ClientHello.ServerName(await Hellos.ForAsync(string.Empty)));
        Assert.Null(ClientHello.ServerName(hello.AsSpan(0, start + 5)));
        hello[start] = (byte)'\n';
        Assert.Null(ClientHello.ServerName(hello));
    }
}
