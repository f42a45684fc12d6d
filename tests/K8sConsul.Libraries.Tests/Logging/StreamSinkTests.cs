using System.Text;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Logging.Tests;

public sealed class StreamSinkTests
{
    [Fact]
    public void Lines_wait_for_the_banner()
    {
        var output = new MemoryStream();
        var sink = new StreamSink(output, prefix: "    ");
        using LogHub hub = Hub(sink);
        ILogger logger = hub.CreateLogger("agent");
        logger.ErrorStarting("early");
        sink.WriteRaw("==> banner\n");
        sink.Open();
        logger.ErrorStarting("late");
        Assert.Equal(
            "==> banner\n    1970-01-01T00:00:01.000Z [ERROR] agent: Error starting agent: error=early\n"
            + "    1970-01-01T00:00:01.000Z [ERROR] agent: Error starting agent: error=late\n",
            Encoding.UTF8.GetString(output.ToArray()));
    }

    [Fact]
    public void An_output_nobody_reads_does_not_stop_the_log()
    {
        var sink = new StreamSink(new BrokenStream());
        sink.Open();
        using LogHub hub = Hub(sink);
        hub.CreateLogger("agent").ErrorStarting("x");
        Assert.True(sink.IsBroken);
    }

    private static LogHub Hub(StreamSink sink)
    {
        var hub = new LogHub(LogLevel.Error, json: false, new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddSeconds(1)));
        hub.Add(sink);
        return hub;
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
