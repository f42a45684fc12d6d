using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace K8sConsul.Benchmarks.Load;

/// <summary>
/// As <see cref="ClosedLoop"/>, over TLS where asked for. It takes more of the machine itself, so that its rates say little; what a server spends on a
/// request can be compared, with TLS and without.
/// </summary>
internal sealed class StreamLoop : IDisposable
{
    private const int BufferBytes = 64 * 1024;

    private readonly CancellationTokenSource _end = new();
    private readonly Task _loops;
    private long _answers;

    public StreamLoop(int port, bool isTls, int connections, byte[] request) =>
        _loops = Task.Run(() => RunAsync(port, isTls, connections, request));

    /// <summary>Requests answered until now.</summary>
    public long Answers => Interlocked.Read(ref _answers);

    /// <exception cref="BenchmarkException">A request had no answer, or another than 200.</exception>
    public void Dispose()
    {
        _end.Cancel();
        _loops.GetAwaiter().GetResult();
        _end.Dispose();
    }

    private static async Task<Stream> ConnectAsync(int port, bool isTls)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, port);
        var stream = new NetworkStream(socket, ownsSocket: true);
        if (!isTls)
        {
            return stream;
        }

        // The certificate was made a moment ago, for this server alone.
        var tls = new SslStream(stream);
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = "localhost", RemoteCertificateValidationCallback = static (_, _, _, _) => true },
            CancellationToken.None);
        return tls;
    }

    private static async Task AskAsync(Stream stream, byte[] request, AnswerCursor cursor, byte[] buffer)
    {
        await stream.WriteAsync(request, CancellationToken.None);
        int received;
        do
        {
            received = await stream.ReadAsync(buffer, CancellationToken.None);
        }
        while (received > 0 && !cursor.Feed(buffer.AsSpan(0, received)));

        if (received == 0 || cursor.StatusCode != 200)
        {
            throw new BenchmarkException(received == 0 ? "the agent closed a connection under load" : $"a request under load was answered {cursor.StatusCode}");
        }
    }

    /// <summary>Connects one at a time, because under Valgrind many handshakes at once outlast a proxy's timeouts.</summary>
    private async Task RunAsync(int port, bool isTls, int connections, byte[] request)
    {
        List<Stream> streams = [];
        try
        {
            while (streams.Count < connections)
            {
                streams.Add(await ConnectAsync(port, isTls));
                await AskAsync(streams[^1], request, new AnswerCursor(), new byte[BufferBytes]);
            }

            await Task.WhenAll(streams.Select(stream => Task.Run(() => RepeatAsync(stream, request))));
        }
        finally
        {
            streams.ForEach(static stream => stream.Dispose());
        }
    }

    private async Task RepeatAsync(Stream stream, byte[] request)
    {
        var cursor = new AnswerCursor();
        byte[] buffer = new byte[BufferBytes];
        while (!_end.IsCancellationRequested)
        {
            await AskAsync(stream, request, cursor, buffer);
            Interlocked.Increment(ref _answers);
        }
    }
}
