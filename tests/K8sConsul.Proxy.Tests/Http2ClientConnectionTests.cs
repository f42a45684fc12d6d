using System.Net.Sockets;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Http2;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests;

/// <summary>A connection that many callers share, to a peer that reads late or never.</summary>
[CiTier]
public sealed class Http2ClientConnectionTests : IAsyncLifetime
{
    private readonly ManualTime _time = new(DateTimeOffset.UtcNow);
    private readonly MessageHead _largeRequest = new(new HeaderList()) { Method = "GET", Target = "/" + new string('x', 90_000) };
    private Http2ClientConnection _connection = null!;
    private NetworkStream _peer = null!;

    public async ValueTask InitializeAsync()
    {
        using TcpListener listener = RawPeer.Listen();
        Link link = await Link.ConnectAsync(listener.LocalEndpoint, TimeSpan.FromHours(1), _time, CancellationToken.None);
        _peer = new NetworkStream(await listener.AcceptSocketAsync().InTimeAsync(), ownsSocket: true);
        _connection = new Http2ClientConnection(new PeerLink(link, IsOwnProxy: true), peerStreamsMax: 100, new WindowBudget(), _time);
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Cancelled_requests_do_not_pile_up_and_a_waiting_one_is_woken(bool peerReads)
    {
        Task running = _connection.RunAsync();
        var signal = new Signal();
        Http2Stream stream = _connection.TryOpen(signal)!;
        for (int count = 0; stream.HasRoomForRequest; count++)
        {
            Assert.True(count < 1000, "the queue has no bound");
            stream.SendHead(_largeRequest);
            stream.Close(Http2Error.Cancel);
            stream = _connection.TryOpen(signal)!;
        }

        using var stop = new CancellationTokenSource();
        Task peer = peerReads ? _peer.CopyToAsync(Stream.Null, stop.Token) : _peer.DisposeAsync().AsTask();

        await signal.WaitAsync().AsTask().InTimeAsync();
        Assert.True(stream.HasRoomForRequest);
        stream.Close(Http2Error.Cancel);
        await stop.CancelAsync();
        await peer.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await _peer.DisposeAsync();
        await running.InTimeAsync();
    }

    [Fact]
    public async Task A_proxy_that_does_not_answer_pings_counts_as_gone_and_not_as_malformed()
    {
        Task running = _connection.RunAsync();
        Http2Stream stream = _connection.TryOpen(new Signal())!;
        stream.SendHead(_largeRequest);

        // The first timer sends a ping, and the second waits for its answer.
        await _time.AdvanceWhenArmedAsync(TimeSpan.FromSeconds(10));
        await _time.AdvanceWhenArmedAsync(TimeSpan.FromSeconds(10));
        await Eventually.TrueAsync(() => stream.Fault is not null, "the peer is given up");

        Assert.Equal(new StreamFault(FaultKind.Closed, "the peer does not answer"), stream.Fault);
        stream.Close(Http2Error.Cancel);
        await _peer.DisposeAsync();
        await running.InTimeAsync();
    }

    [Fact]
    public async Task A_long_queue_does_not_make_a_ping_end_the_connection()
    {
        for (int i = 0; i < 60; i++)
        {
            _connection.WriteHead((2 * i) + 1, _largeRequest, endsStream: true);
        }

        byte[] frames = [.. Http2Peer.Encode(Http2Type.Settings, 0, 0, []), .. Http2Peer.Encode(Http2Type.Ping, 0, 0, new byte[8])];
        await _peer.WriteAsync(frames, CancellationToken.None);

        Task running = _connection.RunAsync();

        using (Http2Peer server = await Http2Peer.ServerAsync(_peer))
        {
            Assert.Equal(8, (await server.ReceiveAsync(Http2Type.Ping)).Payload.Length);
        }

        await running.InTimeAsync();
    }
}
