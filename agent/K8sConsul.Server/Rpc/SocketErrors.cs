using System.Net.Sockets;

namespace K8sConsul.Server.Rpc;

internal static class SocketErrors
{
    /// <summary>Whether a connection has failed because the other machine is down, or because no route leads to it.</summary>
    public static bool IsUnreachable(SocketError error) =>
        error is SocketError.HostUnreachable or SocketError.NetworkUnreachable or SocketError.HostDown;
}
