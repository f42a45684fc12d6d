using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace K8sConsul.Proxy.Tests.Support;

/// <summary>The first bytes of real TLS clients.</summary>
internal static class Hellos
{
    /// <summary>The one record that .NET sends for a server name. It offers <c>h2</c>.</summary>
    public static async Task<byte[]> ForAsync(string serverName)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using var tls = new SslStream(await MeshTest.ConnectAsync(((IPEndPoint)listener.LocalEndpoint).Port));
        Task handshake = tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = serverName, ApplicationProtocols = [SslApplicationProtocol.Http2] });
        byte[] record = new byte[5];
        await using (var server = new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true))
        {
            await server.ReadExactlyAsync(record);
            Array.Resize(ref record, 5 + (record[3] << 8) + record[4]);
            await server.ReadExactlyAsync(record.AsMemory(5));
        }

        await Assert.ThrowsAsync<IOException>(() => handshake);
        return record;
    }

    /// <summary>Spreads the payload of one record over several.</summary>
    public static byte[] InRecordsOf(int size, byte[] record) =>
        [.. record[5..].Chunk(size).SelectMany(part => (byte[])[.. record[..3], (byte)(part.Length >> 8), (byte)part.Length, .. part])];
}
