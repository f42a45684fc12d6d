using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace K8sConsul.Benchmarks.Load;

/// <summary>
/// Writes one key after another with etcd's own protocol, the gRPC method <c>KV.Put</c>. Like <see cref="ClosedLoop"/>, it sends each
/// request with one system call on one thread. A gRPC library, or etcd's JSON gateway, would add its own cost to etcd's figures.
/// </summary>
internal sealed class EtcdWriter : IDisposable
{
    // RFC 9113 §4.1 and §6: the header, types and flags of frames.
    private const int HeaderBytes = 9;
    private const byte Data = 0;
    private const byte Headers = 1;
    private const byte Reset = 3;
    private const byte Settings = 4;
    private const byte Ping = 6;
    private const byte GoAway = 7;
    private const byte WindowUpdate = 8;
    private const byte EndStream = 1;
    private const byte Ack = 1;
    private const byte EndHeaders = 4;

    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly ArrayBufferWriter<byte> _output = new();
    private readonly BufferedStream _input;
    private readonly byte[] _frame = new byte[16 * 1024];
    private readonly string _prefix;
    private readonly byte[] _value;
    private int _count;

    /// <param name="prefix">The keys are <c>prefix/00000000</c> and on.</param>
    /// <param name="valueBytes">Below 128, so that protobuf writes the length in one byte.</param>
    public EtcdWriter(int port, string prefix, int valueBytes)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(valueBytes, sbyte.MaxValue);
        _prefix = prefix;
        _value = Encoding.ASCII.GetBytes(new string('v', valueBytes));
        _socket.ReceiveTimeout = 30_000;
        _socket.Connect(IPAddress.Loopback, port);
        _input = new BufferedStream(new NetworkStream(_socket));
        _output.Write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        AddFrame(Settings, flags: 0, stream: 0, []);

        // 1 GiB is enough for all responses. In the other direction, etcd opens the window as it reads.
        AddFrame(WindowUpdate, flags: 0, stream: 0, [0x40, 0, 0, 0]);
    }

    /// <summary>HPACK (RFC 7541): POST and http from the static table, then four fields that are added to the dynamic table.</summary>
    private static byte[] FirstHeaders =>
    [
        0x83, 0x86, 0x44, 20, .. "/etcdserverpb.KV/Put"u8, 0x41, 9, .. "localhost"u8, 0x5F, 16, .. "application/grpc"u8,
        0x40, 2, .. "te"u8, 8, .. "trailers"u8,
    ];

    /// <summary>The same fields by their indexes.</summary>
    private static ReadOnlySpan<byte> LaterHeaders => [0x83, 0x86, 0xC1, 0xC0, 0xBF, 0xBE];

    public LoadResult RunFor(TimeSpan time)
    {
        var latency = new LatencyHistogram();
        long started = Stopwatch.GetTimestamp();
        long responses = 0;
        for (; Stopwatch.GetElapsedTime(started) < time; responses++)
        {
            AddRequest();
            long sent = Stopwatch.GetTimestamp();
            Flush();
            ReadResponse();
            latency.Add(Stopwatch.GetElapsedTime(sent));
        }

        return new LoadResult(responses, Stopwatch.GetElapsedTime(started), latency);
    }

    public void Dispose()
    {
        _input.Dispose();
        _socket.Dispose();
    }

    private void AddRequest()
    {
        byte[] key = Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{_prefix}/{_count:D8}"));

        // gRPC's prefix of five bytes, then a PutRequest with the fields 1 and 2.
        byte[] message = [0, 0, 0, 0, 0, 0x0A, (byte)key.Length, .. key, 0x12, (byte)_value.Length, .. _value];
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), message.Length - 5);
        int stream = (2 * _count) + 1;
        AddFrame(Headers, EndHeaders, stream, _count == 0 ? FirstHeaders.AsSpan() : LaterHeaders);
        AddFrame(Data, EndStream, stream, message);
        _count++;
    }

    /// <summary>A call that fails has trailers and no message.</summary>
    private void ReadResponse()
    {
        bool hasMessage = false;
        while (true)
        {
            _input.ReadExactly(_frame.AsSpan(0, HeaderBytes));
            byte type = _frame[3];
            byte flags = _frame[4];
            Span<byte> content = _frame.AsSpan(0, (int)(BinaryPrimitives.ReadUInt32BigEndian(_frame) >> 8));
            _input.ReadExactly(content);
            switch (type)
            {
                case Data:
                    hasMessage = true;
                    break;
                case Headers when (flags & EndStream) == 0:
                    break;
                case Headers when hasMessage:
                    return;
                case Headers or Reset or GoAway:
                    throw new BenchmarkException("etcd has refused a write");
                case Settings or Ping when (flags & Ack) == 0:
                    // It leaves with the next request, so that it costs etcd no further read.
                    AddFrame(type, Ack, stream: 0, type == Ping ? content : []);
                    break;
                default:
                    break;
            }
        }
    }

    private void AddFrame(byte type, byte flags, int stream, ReadOnlySpan<byte> content)
    {
        Span<byte> header = _output.GetSpan(HeaderBytes);
        BinaryPrimitives.WriteInt32BigEndian(header, (content.Length << 8) | type);
        header[4] = flags;
        BinaryPrimitives.WriteInt32BigEndian(header[5..], stream);
        _output.Advance(HeaderBytes);
        _output.Write(content);
    }

    private void Flush()
    {
        _socket.Send(_output.WrittenSpan);
        _output.ResetWrittenCount();
    }
}
