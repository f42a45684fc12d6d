using System.Text.RegularExpressions;
using K8sConsul.Cli.Commands.Proxy;
using K8sConsul.Proxy.Admin;

namespace K8sConsul.Cli.Tests.MeshCommands;

public sealed class ProxyStatusTextTests
{
    private static readonly ProxyStatus _first = Status(uptime: 100, requests: 1000, failed: 0, fast: 1000, slow: 1000);

    [Theory]
    [InlineData(102, 1200, 50, 1010, 1199, "100.0 75.0% <100ms <100ms last 2s")]
    [InlineData(102, 1200, 0, 1100, 1190, "100.0 100.0% <1ms >100ms last 2s")]
    [InlineData(101, 11000, 1, 11000, 11000, "10000.0 99.9% <1ms <1ms last 1s")]
    [InlineData(200, 1000, 0, 1000, 1000, "5.0 100.0% <1ms <1ms since start")]
    [InlineData(10, 20, 10, 0, 20, "2.0 50.0% <100ms <100ms since start")]
    [InlineData(10, 0, 0, 0, 0, "- - - - -")]
    public void Traffic_covers_the_interval_or_else_the_whole_uptime(int uptime, int requests, int failed, int fast, int slow, string row)
    {
        string text = ProxyStatusText.Format(_first, Status(uptime, requests, failed, fast, slow));

        Assert.Equal($"outbound web api {row} 0", Regex.Replace(text.Split('\n')[^1], " +", " "));
    }

    private static ProxyStatus Status(int uptime, int requests, int failed, int fast, int slow)
    {
        var traffic = new TrafficStatus
        {
            Direction = "outbound",
            Source = "web",
            Destination = "api",
            Requests = requests,
            FailedRequests = failed,
            Latency = [new() { Seconds = 0.001, Count = fast }, new() { Seconds = 0.1, Count = slow }],
        };
        return new ProxyStatus { Ready = true, UptimeSeconds = uptime, Traffic = [traffic] };
    }
}
