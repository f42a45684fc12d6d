using System.Text;
using K8sConsul.Registrator.Reconciliation;

namespace K8sConsul.Registrator.Tests.Reconciliation;

public sealed class ReconcilerMetricsTests
{
    [Theory]
    [InlineData("registrator_writes_total", "DropCheck")]
    [InlineData("registrator_failures_total", "read")]
    public async Task Counters_are_served_before_anything_is_counted(string name, string kind)
    {
        ReconcilerMetrics.Services.Set(0);
        using var served = new MemoryStream();
        await Prometheus.Metrics.DefaultRegistry.CollectAndExportAsTextAsync(served, TestContext.Current.CancellationToken);
        Assert.Contains($"{name}{{kind=\"{kind}\"}} ", Encoding.UTF8.GetString(served.ToArray()), StringComparison.Ordinal);
    }
}
