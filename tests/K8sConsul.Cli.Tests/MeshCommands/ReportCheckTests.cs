using K8sConsul.Cli.Commands.Troubleshoot;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;

namespace K8sConsul.Cli.Tests.MeshCommands;

public sealed class ReportCheckTests
{
    [Theory]
    [InlineData(3, 100, 0, true)] // The only proxy has just begun to fail.
    [InlineData(60, 0, 0, true)]
    [InlineData(60, 0, 2940, false)] // One proxy of fifty fails.
    public void Calls_fail_if_the_failing_proxies_make_most_of_them(int failed, int succeeded, int ofOthers, bool expected)
    {
        int calls = failed + succeeded + ofOthers;
        var traffic = new TrafficStats(Rate: 1, calls, 1 - ((double)failed / calls), 0, 0, failed, P50: null, P95: null, P99: null);

        Assert.Equal(expected, ReportCheck.MakeMostCalls([new FindingCase(Failed: failed, Succeeded: succeeded)], [traffic]));
    }

    [Fact]
    public void Reports_that_cannot_be_read_are_a_warning()
    {
        using ConsulClient client = ConsulClient.TryCreate(new ConsulClientOptions { Address = $"127.0.0.1:{Ports.Take()}" }, out _)!;
        var reader = new MeshReader(client, new QueryOptions(), callerDatacenter: "");

        Finding finding = Assert.Single(new ReportCheck(reader, "web", new DiscoveryChain()).Run());

        Assert.Equal(Severity.Warning, finding.Severity);
        Assert.Contains("their calls are unknown", finding.Text, StringComparison.Ordinal);
        Assert.Contains("consul connect proxy status", finding.Fix, StringComparison.Ordinal);
    }
}
