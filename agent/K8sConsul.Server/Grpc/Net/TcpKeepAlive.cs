using System.Net.Sockets;
using K8sConsul.Posix;

namespace K8sConsul.Grpc.Net;

/// <summary>Lets TCP find a lost peer on a connection whose protocol has no PINGs.</summary>
internal static class TcpKeepAlive
{
    /// <summary>A silent connection ends after 20 s without an acknowledgement, like one of HTTP/2.</summary>
    public static void Enable(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, optionValue: true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 10);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 2);
        SocketOptions.SetKeepAliveProbes(socket, 5);
    }
}
