using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace K8sConsul.Proxy.Tests.Support;

/// <summary>One end of an HTTP/1 connection, byte by byte. It shares no code with the proxy's parsers.</summary>
internal sealed class RawPeer(NetworkStream stream) : IDisposable
{
    // A BufferedStream would throw NotSupportedException if another thread disposed of the peer between two reads.
    private readonly Stream _input = PipeReader.Create(stream).AsStream();

    public Socket Socket => stream.Socket;

    public static TcpListener Listen()
    {
        var listener = new TcpListener(IPAddress.Loopback, Ports.Take());
        listener.Start();
        return listener;
    }

    public static async Task<RawPeer> AcceptAsync(TcpListener listener) =>
        new(new NetworkStream(await listener.AcceptSocketAsync().InTimeAsync(), ownsSocket: true));

    public static async Task<RawPeer> ConnectAsync(int port) => new(await MeshTest.ConnectAsync(port));

    public Task SendAsync(string text) => stream.WriteAsync(Encoding.Latin1.GetBytes(text)).AsTask();

    /// <summary>Reads up to and including the text, or to the end of the connection if it is null.</summary>
    /// <exception cref="IOException">The connection ends before the text.</exception>
    public Task<string> ReadThroughAsync(string? end) => ReadAsync(end).InTimeAsync();

    public Task<string> ReadHeadAsync() => ReadThroughAsync("\r\n\r\n");

    public async Task<string> ReadAsync(int count)
    {
        byte[] bytes = new byte[count];
        await _input.ReadExactlyAsync(bytes).AsTask().InTimeAsync();
        return Encoding.Latin1.GetString(bytes);
    }

    public void Dispose() => stream.Dispose();

    private async Task<string> ReadAsync(string? end)
    {
        var text = new StringBuilder();
        byte[] next = new byte[1];
        while (end is null || text.Length < end.Length || text.ToString(text.Length - end.Length, end.Length) != end)
        {
            if (await _input.ReadAsync(next) == 0)
            {
                return end is null ? text.ToString() : throw new EndOfStreamException($"the connection ended after: {text}");
            }

            text.Append((char)next[0]);
        }

        return text.ToString();
    }
}
