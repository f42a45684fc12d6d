using System.Net;
using System.Net.Sockets;
using System.Text;

namespace K8sConsul.Proxy.Tests.Cost;

/// <summary>Gives every request the same response, and allocates nothing for it. Requests have no body, and are not pipelined.</summary>
internal sealed class FixedApplication : IDisposable
{
    private static readonly byte[] _response = Encoding.ASCII.GetBytes(
        "HTTP/1.1 200 OK\r\nServer: fixed\r\nDate: Thu, 01 Jan 2026 00:00:00 GMT\r\nContent-Type: text/plain\r\nContent-Length: 1024\r\n"
        + $"Connection: keep-alive\r\n\r\n{new string('x', 1023)}.");

    private readonly TcpListener _listener = Support.RawPeer.Listen();

    public FixedApplication() => _ = AcceptAsync();

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Sends a request, and reads the response to its end. It blocks, because awaiting would allocate.</summary>
    public static void Call(Stream stream, byte[] request, byte[] buffer)
    {
        stream.Write(request);
        int length = 0;
        while (!buffer.AsSpan(0, length).EndsWith("xx."u8))
        {
            length += stream.ReadAtLeast(buffer.AsSpan(length), minimumBytes: 1);
        }

        Assert.True(buffer.AsSpan().StartsWith("HTTP/1.1 200"u8));
    }

    public void Dispose() => _listener.Dispose();

    private static async Task RespondAsync(Socket socket)
    {
        using (socket)
        {
            byte[] buffer = new byte[16 * 1024];
            int length = 0;
            while (await socket.ReceiveAsync(buffer.AsMemory(length)) is > 0 and int count)
            {
                length += count;
                if (buffer.AsSpan(0, length).EndsWith("\r\n\r\n"u8))
                {
                    length = 0;
                    await socket.SendAsync(_response.AsMemory());
                }
            }
        }
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = RespondAsync(await _listener.AcceptSocketAsync());
        }
    }
}
