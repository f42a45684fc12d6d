using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Logging.Tests;

public sealed class StreamSinkTests
{
    [Fact]
    public void Lines_wait_for_the_banner()
    {
        var output = new MemoryStream();
        var sink = new StreamSink(output);
        using LogHub hub = Hub(sink);
        ILogger logger = hub.CreateLogger("agent");
        logger.ErrorStarting("early");
        sink.WriteRaw("==> banner\n");
        sink.Open();
        logger.ErrorStarting("late");
        hub.Flush();
        Assert.Equal(
            "==> banner\n1970-01-01T00:00:01.000Z [ERROR] agent: Error starting agent: error=early\n"
            + "1970-01-01T00:00:01.000Z [ERROR] agent: Error starting agent: error=late\n",
            Encoding.UTF8.GetString(output.ToArray()));
    }

    [Fact]
    public void An_output_nobody_reads_does_not_stop_the_log()
    {
        var sink = new StreamSink(new BrokenStream());
        sink.Open();
        using LogHub hub = Hub(sink);
        hub.CreateLogger("agent").ErrorStarting("x");
        hub.Flush();
        Assert.Equal(1, hub.LostLines);
    }

    [Theory]
    [InlineData(false, @"^\S+ \[WARN\]  log: Dropped .*: count=(?<count>\d+)$")]
    [InlineData(true, @"^\{.*""@message"":""Dropped .*""count"":(?<count>\d+)\}$")]
    public async Task A_stalled_output_loses_the_oldest_lines_and_is_told_how_many(bool json, string report)
    {
        const int Count = 3000;
        using var output = new StalledStream();
        var sink = new StreamSink(output);
        sink.Open();
        using var hub = new LogHub(LogLevel.Error, json, new FakeTimeProvider());
        hub.Add(sink);
        ILogger logger = hub.CreateLogger("agent");
        logger.ErrorStarting("first");
        await output.Entered.Task;

        for (int i = 0; i < Count; i++)
        {
            logger.ErrorStarting(new string('x', 1000));
        }

        logger.ErrorStarting("last");
        output.Resume();
        Assert.True(sink.Flush(Eventually.Timeout));

        string[] lines = Encoding.UTF8.GetString(output.ToArray()).TrimEnd('\n').Split('\n');
        Assert.InRange(hub.LostLines, Count - (LogQueue<string>.CharactersMax / 1000), Count - 1);
        Assert.Equal($"{hub.LostLines}", Regex.Match(lines[1], report, RegexOptions.None, Eventually.Timeout).Groups["count"].Value);
        Assert.Equal(Count + 3 - hub.LostLines, lines.Length);
        Assert.Contains("last", lines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void A_stalled_output_keeps_neither_the_exit_nor_another_output_waiting()
    {
        using var stalled = new StalledStream();
        var healthy = new MemoryStream();
        var sink = new StreamSink(healthy);
        sink.Open();
        using (var hub = new LogHub(LogLevel.Error, json: false, new FakeTimeProvider()) { FlushTimeout = TimeSpan.FromMilliseconds(10) })
        {
            hub.Add(new StreamSink(stalled));
            hub.Add(sink);
            hub.CreateLogger("agent").ErrorStarting("x");
        }

        Assert.True(sink.Flush(Eventually.Timeout));
        Assert.EndsWith("error=x\n", Encoding.UTF8.GetString(healthy.ToArray()), StringComparison.Ordinal);
        Assert.Equal(0, stalled.Length);
        stalled.Resume();
    }

    [Fact]
    public void Lines_that_are_still_held_come_out_at_the_exit()
    {
        var output = new MemoryStream();
        using (LogHub hub = Hub(new StreamSink(output)))
        {
            hub.CreateLogger("agent").ErrorStarting("fatal");
        }

        Assert.EndsWith("error=fatal\n", Encoding.UTF8.GetString(output.ToArray()), StringComparison.Ordinal);
    }

    private static LogHub Hub(StreamSink sink)
    {
        var time = new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddSeconds(1));
        var hub = new LogHub(LogLevel.Error, json: false, time) { FlushTimeout = Eventually.Timeout };
        hub.Add(sink);
        return hub;
    }

    private sealed class StalledStream : MemoryStream
    {
        private readonly TaskCompletionSource _resumed = new();

        public TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Resume() => _resumed.SetResult();

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            Entered.TrySetResult();
            _resumed.Task.Wait();
            Write(buffer.ToArray(), 0, buffer.Length);
        }
    }

    private sealed class BrokenStream : MemoryStream
    {
        public override void Write(ReadOnlySpan<byte> buffer)
        {
            throw new IOException("Broken pipe");
        }

        public override void Write(byte[] buffer, int offset, int count)
        {
            throw new IOException("Broken pipe");
        }
    }
}
