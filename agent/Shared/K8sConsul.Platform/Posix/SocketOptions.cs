using System.Net.Sockets;

namespace K8sConsul.Posix;

/// <summary>Options that differ between systems.</summary>
public static class SocketOptions
{
    /// <summary>SIO_UDP_CONNRESET.</summary>
    private const int ReportUnreachablePorts = unchecked((int)0x9800000C);

    /// <summary>For a UDP socket with many peers. On Windows, a datagram to a closed port would fail the next receive.</summary>
    public static void IgnoreUnreachablePorts(Socket socket)
    {
        if (OperatingSystem.IsWindows())
        {
            socket.IOControl(ReportUnreachablePorts, BitConverter.GetBytes(0), optionOutValue: null);
        }
    }

    /// <summary>Sets the number of keep-alive probes. Windows before version 1703, and Wine, keep their own number.</summary>
    public static void SetKeepAliveProbes(Socket socket, int probes)
    {
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, probes);
        }
        catch (SocketException failure) when (OperatingSystem.IsWindows() && failure.SocketErrorCode == SocketError.ProtocolOption)
        {
            // A lost peer is then found later.
        }
    }
}
