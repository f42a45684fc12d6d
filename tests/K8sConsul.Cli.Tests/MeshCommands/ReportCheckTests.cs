using K8sConsul.Cli.Commands.Troubleshoot;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Tests.MeshCommands;

public sealed class ReportCheckTests
{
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
