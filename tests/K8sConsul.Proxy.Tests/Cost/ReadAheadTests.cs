using System.Net.Sockets;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests.Cost;

public sealed class ReadAheadTests
{
    [Fact]
    public async Task The_buffer_is_small_until_a_read_has_filled_it()
    {
        using TcpListener listener = RawPeer.Listen();
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await client.ConnectAsync(listener.LocalEndpoint).InTimeAsync();
        await using var stream = new SocketStream(await listener.AcceptSocketAsync().InTimeAsync());

        foreach ((int sentBytes, int aheadBytes) in new[] { (100, 100), (3000, 512), (100, 100), (3000, 2048) })
        {
            byte[] sent = [.. Enumerable.Range(0, sentBytes).Select(number => (byte)(number % 251))];
            byte[] received = new byte[sentBytes];
            await client.SendAsync(sent.AsMemory());

            Assert.Equal(0, await stream.ReadAsync(Memory<byte>.Empty).InTimeAsync());
            Assert.Equal(aheadBytes, await stream.ReadAsync(received.AsMemory()));
            await stream.ReadExactlyAsync(received.AsMemory(aheadBytes)).InTimeAsync();
            Assert.Equal(sent, received);
        }
    }
}
