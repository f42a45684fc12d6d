using System.Net.Sockets;
using K8sConsul.Agent.Membership;
using K8sConsul.Metrics;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Tests.Membership;

/// <summary>A pool counts what it discards when one of its queues is full.</summary>
public sealed class GossipOverloadTests : IAsyncDisposable
{
    private const int QueueLength = 4096;

    private readonly MetricsRegistry _registry =
        new(new MetricsOptions { PrometheusRetention = TimeSpan.FromDays(1) }, TimeProvider.System);
    private readonly BlockingLogger _logger = new();
    private readonly GossipPool _pool;

    public GossipOverloadTests() => _pool =
        new GossipPool(TestPool.Options("a"), TimeProvider.System, new GossipLoggers(_logger, _logger), new GossipMetrics(_registry));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Events_that_nobody_reads_are_counted_when_they_are_dropped()
    {
        await _pool.StartAsync(Cancellation);
        int room = QueueLength - _pool.Events.Count;

        await Task.WhenAll(
            Enumerable.Range(0, room + 3).Select(_ => _pool.SendUserEventAsync("e", default, coalesce: false, Cancellation)));
        await _pool.ShutdownAsync();

        Assert.Equal(3, Count("events_dropped"));
    }

    [Fact]
    public async Task Packets_that_arrive_while_the_loop_is_busy_are_counted_when_they_are_dropped()
    {
        await _pool.StartAsync(Cancellation);
        using var sender = new UdpClient();
        sender.Connect(_pool.LocalMember.Address.ToEndPoint());
        Assert.Equal(0, Count("packets_dropped"));

        // The loop logs the first malformed packet, and the logger holds it there.
        _logger.Open.Reset();
        await Eventually.TrueAsync(
            () =>
            {
                for (int i = 0; i < 100; i++)
                {
                    sender.Send([0xfe]);
                }

                return Count("packets_dropped") > 0;
            },
            "a packet is dropped");
    }

    public async ValueTask DisposeAsync()
    {
        _logger.Open.Set();
        await _pool.DisposeAsync();
        _logger.Open.Dispose();
        _registry.Dispose();
    }

    private long Count(string name) =>
        _registry.Totals([]).Counters.Where(total => total.Identity.Name.EndsWith("gossip." + name, StringComparison.Ordinal))
            .Sum(total => total.Value.Count);

    private sealed class BlockingLogger : ILogger
    {
        public ManualResetEventSlim Open { get; } = new(initialState: true);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Open.Wait();
    }
}
