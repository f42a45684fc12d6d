using System.Text;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Logging.Tests;

public sealed class LogHubTests
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UnixEpoch.AddSeconds(1));

    [Fact]
    public void The_level_may_change_at_any_time()
    {
        using var hub = new LogHub(LogLevel.Information, json: false, _time);
        ILogger log = hub.CreateLogger("agent");
        Assert.False(log.IsEnabled(LogLevel.Debug));
        hub.Level = LogLevel.Debug;
        Assert.True(log.IsEnabled(LogLevel.Debug));
        hub.Level = LogLevel.Error;
        Assert.False(log.IsEnabled(LogLevel.Warning));
    }

    [Fact]
    public void A_level_that_is_off_costs_nothing()
    {
        using var hub = new LogHub(LogLevel.Information, json: false, _time);
        ILogger log = hub.CreateLogger("agent");
        log.ShutdownComplete();

        Assert.Equal(0, Allocations.Of(Rounds, runsMax: 3));

        void Rounds()
        {
            for (int i = 0; i < 1_000; i++)
            {
                log.ShutdownComplete();
            }
        }
    }

    [Fact]
    public void Watchers_have_levels_and_formats_of_their_own()
    {
        var output = new MemoryStream();
        using var hub = new LogHub(LogLevel.Error, json: false, _time) { FlushTimeout = Eventually.Timeout };
        var sink = new StreamSink(output);
        sink.Open();
        hub.Add(sink);
        ILogger logger = hub.CreateLogger("agent");
        using LogSubscription text = hub.Subscribe(LogLevel.Trace, json: false);
        using LogSubscription json = hub.Subscribe(LogLevel.Error, json: true);
        logger.ShutdownComplete();
        logger.ErrorStarting("x");
        Assert.True(text.Lines.TryRead(out string? first));
        Assert.Equal("1970-01-01T00:00:01.000Z [TRACE] agent: shutdown complete\n", first);
        Assert.True(text.Lines.TryRead(out _));
        Assert.True(json.Lines.TryRead(out string? only));
        Assert.StartsWith("{\"@level\":\"error\",\"@message\":\"Error starting agent\"", only, StringComparison.Ordinal);
        Assert.False(json.Lines.TryRead(out _));
        hub.Flush();
        Assert.Equal("1970-01-01T00:00:01.000Z [ERROR] agent: Error starting agent: error=x\n", Encoding.UTF8.GetString(output.ToArray()));
    }

    [Fact]
    public void The_end_of_a_watch_gives_the_level_back()
    {
        using var hub = new LogHub(LogLevel.Error, json: false, _time);
        ILogger log = hub.CreateLogger("agent");
        LogSubscription watch = hub.Subscribe(LogLevel.Debug, json: false);
        Assert.True(log.IsEnabled(LogLevel.Debug));
        watch.Dispose();
        Assert.False(log.IsEnabled(LogLevel.Debug));
        Assert.True(watch.Lines.Completion.IsCompleted);
    }

    [Fact]
    public void A_slow_watcher_loses_lines_and_holds_nobody_up()
    {
        using var hub = new LogHub(LogLevel.Error, json: false, _time);
        using LogSubscription watch = hub.Subscribe(LogLevel.Trace, json: false);
        ILogger log = hub.CreateLogger("agent");
        for (int i = 0; i < 600; i++)
        {
            log.ShutdownComplete();
        }

        Assert.Equal(600 - 512, watch.Dropped);
        Assert.Equal(512, watch.Lines.Count);

        Assert.All(Enumerable.Range(0, 512), _ => Assert.True(watch.Lines.TryRead(out string? _)));
        log.ShutdownComplete();
        Assert.True(watch.Lines.TryRead(out string? report));
        Assert.EndsWith("log: Dropped log lines that the output did not take: count=88\n", report, StringComparison.Ordinal);
        Assert.Equal(1, watch.Lines.Count);
    }
}
