using System.Net;
using System.Net.Sockets;
using K8sConsul.Listening;

namespace K8sConsul.Agent.Tests.Listening;

public sealed class SocketAcceptorTests
{
    private readonly ManualTime _time = new();
    private readonly CollectingLogger<SocketAcceptor> _logger = new();

    [Fact]
    public async Task At_the_descriptor_limit_it_pauses_and_logs_once_in_ten_seconds()
    {
        using var connection = new Socket(SocketType.Stream, ProtocolType.Tcp);
        int attempts = 0;
        SocketAcceptor acceptor = Acceptor(() =>
            Interlocked.Increment(ref attempts) <= 150 ? throw new SocketException((int)SocketError.TooManyOpenSockets) : connection);

        Task<Socket?> accepted = acceptor.AcceptAsync(TestContext.Current.CancellationToken).AsTask();
        for (int pauses = 1; pauses <= 150; pauses++)
        {
            Assert.True(SpinWait.SpinUntil(() => _time.Armed == 1, Eventually.Timeout), "the acceptor did not pause");
            Assert.Equal(pauses, Volatile.Read(ref attempts));
            _time.Advance(TimeSpan.FromMilliseconds(100));
        }

        Assert.Same(connection, await accepted);
        Assert.Equal(2, _logger.Lines.Count);
        Assert.All(_logger.Lines, static line => Assert.EndsWith("address=127.0.0.1:8500 error=too many open files", line));
    }

    [Fact]
    public async Task A_client_that_left_the_queue_causes_neither_a_pause_nor_a_line()
    {
        using var connection = new Socket(SocketType.Stream, ProtocolType.Tcp);
        int attempts = 0;
        SocketAcceptor acceptor = Acceptor(() =>
            ++attempts == 1 ? throw new SocketException((int)SocketError.ConnectionAborted) : connection);

        Assert.Same(connection, await acceptor.AcceptAsync(TestContext.Current.CancellationToken));
        Assert.Empty(_logger.Lines);
    }

    [Fact]
    public async Task Closing_the_socket_ends_the_wait()
    {
        Task<Socket?> accepted;
        using (var listener = new Socket(SocketType.Stream, ProtocolType.Tcp))
        {
            listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            listener.Listen();
            accepted = new SocketAcceptor(listener, _time, _logger).AcceptAsync(TestContext.Current.CancellationToken).AsTask();
        }

        Assert.Null(await accepted);
        Assert.Empty(_logger.Lines);
    }

    [Fact]
    public async Task An_error_of_a_closed_socket_causes_neither_a_pause_nor_a_line()
    {
        SocketAcceptor acceptor = Acceptor(() => throw new SocketException((int)SocketError.InvalidArgument), isClosed: true);

        Assert.Null(await acceptor.AcceptAsync(TestContext.Current.CancellationToken).InTimeAsync());
        Assert.Empty(_logger.Lines);
    }

    private SocketAcceptor Acceptor(Func<Socket> accept, bool isClosed = false) =>
        new(new IPEndPoint(IPAddress.Loopback, 8500), _ => ValueTask.FromResult(accept()), () => isClosed, _time, _logger);
}
