using System.Net;
using System.Net.Sockets;

namespace K8sConsul.Proxy.Overload;

/// <summary>Whom a connection is counted against when a gateway has to share out what it has.</summary>
internal static class ClientSource
{
    private const int IPv6PrefixLength = 64;

    /// <summary>An IPv4 address, or the /64 network of an IPv6 address, because one client can use all addresses of that.</summary>
    /// <param name="remote">Null on a Unix socket.</param>
    public static IPAddress Of(IPEndPoint? remote)
    {
        if (remote is not { AddressFamily: AddressFamily.InterNetworkV6 })
        {
            return remote?.Address ?? IPAddress.None;
        }

        byte[] bytes = remote.Address.GetAddressBytes();
        bytes.AsSpan(IPv6PrefixLength / 8).Clear();
        return new IPAddress(bytes);
    }
}
