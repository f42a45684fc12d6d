using System.Net.Sockets;
using System.Runtime.InteropServices;
using K8sConsul.Posix;

namespace K8sConsul.Proxy.Transport;

/// <summary>What the kernel knows of a connection: a part of Linux's <c>struct tcp_info</c>.</summary>
/// <param name="IsClosed">By a reset, a timeout, or both peers.</param>
/// <param name="Unanswered">How often in a row a segment or probe was sent without an acknowledgment.</param>
/// <param name="Silence">The time since anything was received.</param>
/// <param name="BytesAcknowledged">For the side that connected, it includes one for the SYN.</param>
internal readonly record struct TcpInfo(bool IsClosed, int Unanswered, TimeSpan Silence, long BytesAcknowledged)
{
    private const int LevelTcp = 6;
    private const int OptionTcpInfo = 11;
    private const int StateClose = 7;

    private const int StateAt = 0;
    private const int RetransmitsAt = 2;
    private const int ProbesAt = 3;
    private const int LastDataReceivedAt = 52;
    private const int LastAckReceivedAt = 56;
    private const int BytesAckedAt = 120;
    private const int BytesReceivedAt = 128;

    public long BytesReceived { get; init; }

    /// <returns>Null on other systems, and for a Unix socket or a disposed one.</returns>
    public static TcpInfo? Of(Socket socket)
    {
        if (!HostSystem.UsesLinuxCalls || socket.AddressFamily == AddressFamily.Unix)
        {
            return null;
        }

        Span<byte> info = stackalloc byte[BytesReceivedAt + sizeof(long)];
        try
        {
            socket.GetRawSocketOption(LevelTcp, OptionTcpInfo, info);
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            return null;
        }

        uint silenceMs =
            Math.Min(MemoryMarshal.Read<uint>(info[LastDataReceivedAt..]), MemoryMarshal.Read<uint>(info[LastAckReceivedAt..]));
        return new TcpInfo(
            info[StateAt] == StateClose,
            Math.Max(info[RetransmitsAt], info[ProbesAt]),
            TimeSpan.FromMilliseconds(silenceMs),
            MemoryMarshal.Read<long>(info[BytesAckedAt..]))
        {
            BytesReceived = MemoryMarshal.Read<long>(info[BytesReceivedAt..]),
        };
    }
}
