using System.Net;
using System.Net.Sockets;

namespace K8sConsul.Proxy.Tests.Overload;

/// <summary>Connections to a gateway from several loopback addresses. Disposing it closes them.</summary>
internal sealed class Clients : IDisposable
{
    private readonly List<NetworkStream> _streams = [];

    /// <param name="source">The last byte of the client's address.</param>
    public async Task<NetworkStream> ConnectAsync(int port, byte source)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Bind(new IPEndPoint(new IPAddress([127, 0, 0, source]), 0));
        await socket.ConnectAsync(IPAddress.Loopback, port);
        _streams.Add(new NetworkStream(socket, ownsSocket: true));
        return _streams[^1];
    }

    public void Dispose() => _streams.ForEach(stream => stream.Dispose());
}
