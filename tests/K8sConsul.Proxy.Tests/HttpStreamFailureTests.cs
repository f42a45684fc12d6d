using System.Net;
using System.Net.Sockets;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests;

/// <summary>Failures that real sockets do not produce on request.</summary>
[Tier(Tier.Ci)]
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
        var log = new CollectingLogger<HttpServer>();
        await using var runtime = new ProxyRuntime(log, _time);
        await using var listener = new Listener(new IPEndPoint(IPAddress.Loopback, 0), new SilentHandler(), runtime);
        using var wire = new Wire(_link, _time);

        await runtime.Http.HandleAsync(new Connection(listener, _link), new UnclosableStream(wire), _request, wire.Signal, refusal: null);

        Assert.Single(log.Lines, line => line.Contains("Internal error") && line.Contains("cannot close"));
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
