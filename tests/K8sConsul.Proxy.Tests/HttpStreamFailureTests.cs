using System.Net;
using System.Net.Sockets;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Http1;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests;

/// <summary>Failures that real sockets do not produce on request.</summary>
[CiTier]
public sealed class HttpStreamFailureTests : IAsyncLifetime
{
    private readonly ManualTime _time = new(DateTimeOffset.UtcNow);
    private readonly TcpListener _peer = RawPeer.Listen();
    private readonly MessageHead _request = new(new HeaderList()) { Method = "GET", Target = "/" };
    private Link _link = null!;

    public async ValueTask InitializeAsync() =>
        _link = await Link.ConnectAsync(_peer.LocalEndpoint, TimeSpan.FromHours(1), _time, CancellationToken.None);

    public ValueTask DisposeAsync()
    {
        _link.Dispose();
        _peer.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task An_exception_at_the_end_of_an_exchange_is_reported()
    {
        var log = new CollectingLogger<Connection>();
        await using var runtime = new ProxyRuntime(log, _time);
        await using var listener = new Listener(new IPEndPoint(IPAddress.Loopback, 0), new SilentHandler(), runtime);
        using var wire = new Wire(_link, _time);

        await new Connection(listener, _link).HandleAsync(new UnclosableStream(wire), _request, wire.Signal, refusal: null);

        Assert.Single(log.Lines, line => line.Contains("Internal error") && line.Contains("cannot close"));
    }

    [Theory]
    [InlineData(SocketError.ConnectionReset, false)]
    [InlineData(SocketError.Shutdown, true)]
    public void A_response_that_ends_with_its_connection_is_incomplete_if_a_write_received_a_reset(SocketError error, bool isComplete)
    {
        using var link = new ScriptedLink(_link, new UnwritableStream([.. "HTTP/1.1 200 OK\r\n\r\n"u8], error));
        var pool = new Http1Pool(TimeSpan.FromHours(1), new ByteBudget(0), _time);
        var callee = Http1ClientConnection.Create(new PeerLink(link), pool, now: 0);
        callee.SendHead(_request);
        callee.Flush();

        Assert.Equal(200, callee.TakeResponse()?.Status);
        Assert.Equal(isComplete ? BodyState.Ended : BodyState.Broken, callee.Peek(out _));
        callee.Close(Http2Error.Cancel);
    }

    private sealed class UnwritableStream(byte[] input, SocketError error) : MemoryStream(input)
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            ValueTask.FromException(new SocketException((int)error));
    }

    private sealed class SilentHandler : HttpListenerHandler
    {
        public override Task ServeAsync(Connection connection) => Task.CompletedTask;

        public override ValueTask<LocalReply?> HandleAsync(Exchange exchange) => ValueTask.FromResult<LocalReply?>(null);

        public override TrafficMetrics TrafficOf(Connection connection) => throw new NotSupportedException();
    }

    private sealed class UnclosableStream(Wire wire) : Http1Stream(wire.Input, wire.Output)
    {
        public override bool IsSendClosed => false;

        public override string? Obstacle(MessageHead head) => null;

        public override void SendHead(MessageHead head) => throw new NotSupportedException();

        public override void Close(Http2Error code) => throw new InvalidOperationException("cannot close");
    }
}
