using System.Collections.Concurrent;
using System.Threading.Channels;
using Grpc.Core;
using K8sConsul.Agent.Views;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Views;

/// <summary>How the stream of the views chooses its server. The clock moves only while the stream waits for a heartbeat.</summary>
public sealed class ViewStreamTests : IAsyncDisposable
{
    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Channel<(string Server, TaskCompletionSource Heartbeat)> _waiting =
        Channel.CreateUnbounded<(string, TaskCompletionSource)>();

    /// <summary>The server of each call, including the probes.</summary>
    private readonly ConcurrentQueue<string> _calls = new();
    private readonly Task _running;
    private volatile string[] _servers = ["a", "b"];
    private volatile bool _knowsLeader = true;

    public ViewStreamTests()
    {
        var views = new ViewStore(new ViewOptions(), _time);
        views.Open(Topics.ServiceHealth, "web", token: "");
        var stream = new ViewStream(
            views, () => _servers, server => new FakeServer(this, server), _time, new Random(1), NullLogger.Instance);
        _running = stream.RunAsync(_stop.Token);
    }

    [Fact]
    public async Task The_stream_stays_at_the_preferred_server_without_probing_others()
    {
        for (int second = 0; second < 100; second++)
        {
            Assert.Equal("a", await SendHeartbeatAsync());
        }

        Assert.Equal(["a"], _calls);
    }

    [Fact]
    public async Task The_stream_moves_to_the_preferred_server_after_a_probe()
    {
        _servers = ["b", "a"];

        await SendHeartbeatsAsync(until: server => server == "b").InTimeAsync();

        Assert.Equal(["a", "b", "b"], _calls);
    }

    [Fact]
    public async Task The_stream_does_not_move_to_a_preferred_server_without_a_leader()
    {
        _knowsLeader = false;
        _servers = ["b", "a"];

        await SendHeartbeatsAsync(until: server =>
        {
            Assert.Equal("a", server);
            return _calls.Count > 3;
        }).InTimeAsync();

        Assert.Single(_calls, server => server == "a");
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.EndAsync(_running);
        _stop.Dispose();
    }

    private async Task SendHeartbeatsAsync(Func<string, bool> until)
    {
        string server;
        do
        {
            server = await SendHeartbeatAsync();
        }
        while (!until(server));
    }

    /// <returns>The server at which the stream waited.</returns>
    private async Task<string> SendHeartbeatAsync()
    {
        (string server, TaskCompletionSource heartbeat) = await _waiting.Reader.ReadAsync(_stop.Token).InTimeAsync();
        _time.Advance(SubscriptionLimits.HeartbeatInterval);
        heartbeat.SetResult();
        return server;
    }

    private sealed class FakeServer(ViewStreamTests test, string server) : Subscriber.SubscriberClient
    {
        public override AsyncDuplexStreamingCall<SubscribeRequest, SubscribeResponse> Subscribe(CallOptions options)
        {
            test._calls.Enqueue(server);
            var call = new FakeCall(test, server);
            return new(call, call, Task.FromResult(new Metadata()), static () => Status.DefaultSuccess, static () => [], static () => { });
        }
    }

    /// <summary>Sends its first message at once, and each later one when the test says so.</summary>
    private sealed class FakeCall(ViewStreamTests test, string server)
        : IClientStreamWriter<SubscribeRequest>, IAsyncStreamReader<SubscribeResponse>
    {
        private bool _hasResponded;

        public WriteOptions? WriteOptions { get; set; }

        public SubscribeResponse Current => new() { KnownLeader = test._knowsLeader };

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (_hasResponded)
            {
                var heartbeat = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                test._waiting.Writer.TryWrite((server, heartbeat));
                await heartbeat.Task.WaitAsync(cancellationToken);
            }

            _hasResponded = true;
            return true;
        }

        public Task WriteAsync(SubscribeRequest message) => Task.CompletedTask;

        public Task WriteAsync(SubscribeRequest message, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task CompleteAsync() => Task.CompletedTask;
    }
}
