using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace K8sConsul.Benchmarks.Load;

/// <summary>Sends one DNS query at a time, on the calling thread.</summary>
internal sealed class BlockingDnsClient : IDisposable
{
    public const int NoError = 0;
    public const int NameError = 3;

    private const int TimeoutMs = 20_000;

    private readonly Socket _udp = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp) { ReceiveTimeout = TimeoutMs };
    private readonly byte[] _response = new byte[ushort.MaxValue];
    private readonly int _port;

    public BlockingDnsClient(int port)
    {
        _port = port;
        _udp.Connect(IPAddress.Loopback, port);
    }

    /// <returns>The RCODE and the ANCOUNT of the response (RFC 1035 §4.1.1).</returns>
    public (int Code, int Answers) Ask(byte[] query, bool usesTcp)
    {
        if (usesTcp)
        {
            AskOverTcp(query);
        }
        else
        {
            _udp.Send(query);
            _udp.Receive(_response);
        }

        return (_response[3] & 0x0f, BinaryPrimitives.ReadUInt16BigEndian(_response.AsSpan(6)));
    }

    public void Dispose() => _udp.Dispose();

    /// <summary>Opens a connection for the query, as a stub resolver does after a truncated response.</summary>
    private void AskOverTcp(byte[] query)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = TimeoutMs };
        socket.Connect(IPAddress.Loopback, _port);
        using var stream = new NetworkStream(socket);
        Span<byte> length = stackalloc byte[2];
        BinaryPrimitives.WriteUInt16BigEndian(length, (ushort)query.Length);
        stream.Write([.. length, .. query]);
        stream.ReadExactly(length);
        stream.ReadExactly(_response, 0, BinaryPrimitives.ReadUInt16BigEndian(length));
    }
}
