using System.Net;
using System.Net.Sockets;

namespace K8sConsul.Testing;

/// <summary>
/// Ports for processes that begin to listen a moment later, or again: below the range from which the kernel takes ports for outgoing
/// connections, so that nobody else gets one in between.
/// </summary>
public static class Ports
{
    private const int First = 20_000;
    private const int BlockSize = 100;
    private const int BlockCount = 120;
    private const int HeldBlocksMax = 30;

    private static readonly Lock Gate = new();

    /// <summary>Test processes run side by side. Each reserves a block by binding its first port.</summary>
    private static readonly Queue<Socket> HeldBlocks = new();
    private static int s_next = Environment.ProcessId % BlockCount * BlockSize;

    public static int Take()
    {
        lock (Gate)
        {
            for (int tries = 0; tries < BlockCount * BlockSize; tries++)
            {
                int port = First + (s_next++ % (BlockCount * BlockSize));
                if (port % BlockSize == 0)
                {
                    s_next += TryReserve(port) ? 0 : BlockSize - 1;
                }
                else if (IsFree(port))
                {
                    return port;
                }
            }
        }

        throw new InvalidOperationException("no free port");
    }

    public static int[] Take(int count) => [.. Enumerable.Range(0, count).Select(_ => Take())];

    private static bool TryReserve(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
        }
        catch (SocketException)
        {
            socket.Dispose();
            return false;
        }

        HeldBlocks.Enqueue(socket);
        if (HeldBlocks.Count > HeldBlocksMax)
        {
            HeldBlocks.Dequeue().Dispose();
        }

        return true;
    }

    private static bool IsFree(int port)
    {
        try
        {
            using var tcp = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            tcp.Bind(new IPEndPoint(IPAddress.Loopback, port));
            using var udp = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            udp.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
