using System.Net.Sockets;
using System.Text;
using K8sConsul.Benchmarks.Load;

namespace K8sConsul.Benchmarks.Scenarios.Balancing;

/// <summary>An HTTP/1.1 application that waits before each response. The body of a response is its port.</summary>
internal sealed class DelayingInstance : IDisposable
{
    /// <summary>It fails at every instance.</summary>
    public const string BrokenPage = "/broken";

    private readonly LoopbackServer _server;
    private readonly CancellationTokenSource _stop = new();
    private int _failureStatus;
    private int _failingPercent;
    private int _requests;

    public DelayingInstance(TimeSpan delay)
    {
        Delay = delay;
        _server = new LoopbackServer(ServeAsync);
    }

    public int Port => _server.Port;

    /// <summary>With <see cref="Timeout.InfiniteTimeSpan"/>, it still accepts connections, but neither responds nor closes them.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>From now on it responds to a share of the requests with this status, and without a delay.</summary>
    public void Fail(int status, int percent)
    {
        _failureStatus = status;
        _failingPercent = percent;
    }

    public void Dispose()
    {
        _server.Dispose();
        _stop.Cancel();
        _stop.Dispose();
    }

    private async Task ServeAsync(Socket socket)
    {
        CancellationToken stopping = _stop.Token;
        string body = $"{Port}";
        await using var stream = new NetworkStream(socket);
        using var reader = new StreamReader(stream);
        string? requestLine = null;
        while (await reader.ReadLineAsync(stopping) is { } line)
        {
            requestLine ??= line;
            if (line.Length == 0)
            {
                int status = StatusFor(requestLine);
                requestLine = null;
                await Task.Delay(status == 200 ? Delay : TimeSpan.Zero, stopping);
                string response = $"HTTP/1.1 {status} \r\nContent-Length: {body.Length}\r\n\r\n{body}";
                await stream.WriteAsync(Encoding.ASCII.GetBytes(response), stopping);
            }
        }
    }

    /// <summary>Failures are spread evenly, so an instance that fails three calls of four never fails five in a row.</summary>
    private int StatusFor(string requestLine)
    {
        if (requestLine.Contains(BrokenPage, StringComparison.Ordinal))
        {
            return 500;
        }

        return Interlocked.Increment(ref _requests) * _failingPercent % 100 < _failingPercent ? _failureStatus : 200;
    }
}
