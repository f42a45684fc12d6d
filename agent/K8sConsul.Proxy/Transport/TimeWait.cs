using System.Net.Security;
using System.Net.Sockets;
using K8sConsul.Posix;

namespace K8sConsul.Proxy.Transport;

/// <summary>Lets a connection that we opened end in order without holding its local port.</summary>
/// <remarks>
/// The side that closes first keeps its port for 60 s, in the state TIME_WAIT, so about 470 connections a second to one peer use up
/// all ports. A reset would free the port too, but it discards unsent bytes, and servers log it as an error. With a negative
/// <c>TCP_LINGER2</c>, Linux delivers all bytes and the FIN of a closed socket, and forgets the socket once they are acknowledged.
/// </remarks>
internal static class TimeWait
{
    private const int LevelTcp = 6;
    private const int OptionLinger2 = 8;

    /// <summary>
    /// Sets the option, and makes a pending read complete. The socket itself must be disposed after that read, and before its stream:
    /// .NET resets a socket that has a pending read, and a stream sends the FIN before it closes, when the option has no effect yet.
    /// </summary>
    /// <returns>False if the link holds no port of its own, has failed, or is on another system.</returns>
    public static bool TryAvoid(Link link)
    {
        if (!HostSystem.UsesLinuxCalls || link.Socket.AddressFamily == AddressFamily.Unix || link.Stream is not (SocketStream or SslStream))
        {
            return false;
        }

        try
        {
            link.Socket.SetRawSocketOption(LevelTcp, OptionLinger2, BitConverter.GetBytes(-1));
            link.Socket.Shutdown(SocketShutdown.Receive);
            return true;
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            return false;
        }
    }
}
