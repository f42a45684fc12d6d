using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using K8sConsul.Posix;

namespace K8sConsul.Proxy.Transport;

/// <summary>The address that a caller dialed before iptables redirected it.</summary>
internal static class OriginalDestination
{
    private const int LevelIPv4 = 0;
    private const int LevelIPv6 = 41;
    private const int SoOriginalDst = 80;

    /// <returns>Null if the connection was not redirected.</returns>
    public static IPEndPoint? Of(Socket socket)
    {
        if (!HostSystem.UsesLinuxCalls || socket.LocalEndPoint is not IPEndPoint local)
        {
            return null;
        }

        local = EndPoints.Unmap(local);
        bool isIPv4 = local.AddressFamily == AddressFamily.InterNetwork;
        Span<byte> sockaddr = stackalloc byte[28];
        try
        {
            socket.GetRawSocketOption(isIPv4 ? LevelIPv4 : LevelIPv6, SoOriginalDst, sockaddr);
        }
        catch (SocketException)
        {
            // Without NAT rules the kernel does not track the connection.
            return null;
        }

        var address = new IPAddress(isIPv4 ? sockaddr[4..8] : sockaddr[8..24]);
        var original = new IPEndPoint(address, BinaryPrimitives.ReadUInt16BigEndian(sockaddr[2..]));
        return original.Equals(local) ? null : original;
    }
}
