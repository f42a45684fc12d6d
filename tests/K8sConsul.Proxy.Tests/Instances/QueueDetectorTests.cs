using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Tests.Instances;

public sealed class QueueDetectorTests
{
    private const int ResponsesPerGroup = 8;

    /// <param name="latencies">In milliseconds, for each group of responses.</param>
    [Theory]
    [InlineData(true, 10, 30, 70, 120)]
    [InlineData(true, 10, 10, 400, 800, 1200)]
    [InlineData(false, 10, 11, 12, 13, 14, 15)]
    [InlineData(false, 10, 10, 800, 800, 800)]
    [InlineData(false, 10, 11, 12, 800, 801, 802)]
    [InlineData(false, 10, 11, 12, 800, 10, 11)]
    public void Only_a_latency_that_keeps_growing_is_a_queue(bool isQueue, params int[] latencies)
    {
        var detector = new QueueDetector();
        TimeSpan now = TimeSpan.Zero;
        bool wasFound = false;
        foreach (int latency in latencies.SelectMany(latency => Enumerable.Repeat(latency, ResponsesPerGroup)))
        {
            now += TimeSpan.FromMilliseconds(50);
            wasFound |= detector.Add(TimeSpan.FromMilliseconds(latency), now);
        }

        Assert.Equal(isQueue, wasFound);
    }
}
