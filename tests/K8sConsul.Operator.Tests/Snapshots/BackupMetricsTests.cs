using System.Text;
using K8sConsul.Entities;
using K8sConsul.Operator.Snapshots;
using Prometheus;

namespace K8sConsul.Operator.Tests.Snapshots;

public sealed class BackupMetricsTests
{
    [Theory]
    [InlineData("0 3 * * *", null, 5, 2)]
    [InlineData("0 3 * * *", 3, 2, 0)]
    [InlineData("0 * * * *", 1, 4, 3)]
    [InlineData(null, null, 5, 5)]
    [InlineData(null, 1, 4, 0)]
    [InlineData("invalid", 1, 4, 4)]
    public async Task Five_hours_after_its_creation_at_midnight(string? schedule, int? successHour, int ageHours, int overdueHours)
    {
        var created = new DateTime(2026, 3, 1, 0, 0, 0, DateTimeKind.Utc);
        List<ConsulBackup> backups =
        [
            new()
            {
                Metadata = new() { Name = "b", NamespaceProperty = "n", CreationTimestamp = created },
                Spec = new() { Cluster = "c", Schedule = schedule },
                Status = new() { LastSuccess = successHour is { } hour ? created.AddHours(hour) : null },
            },
        ];
        CollectorRegistry registry = Prometheus.Metrics.NewCustomRegistry();
        BackupMetrics.Register(registry, () => backups, new FakeTimeProvider(new DateTimeOffset(created.AddHours(5))));

        const string Labels = """{backup_namespace="n",backup="b",consul_cluster="c"}""";
        Assert.Contains($"k8sconsul_backup_age_seconds{Labels} {ageHours * 3600}\n", await ScrapeAsync(registry));
        Assert.Contains($"k8sconsul_backup_overdue_seconds{Labels} {overdueHours * 3600}\n", await ScrapeAsync(registry));
        backups.Clear();
        Assert.DoesNotContain(Labels, await ScrapeAsync(registry));
    }

    private static async Task<string> ScrapeAsync(CollectorRegistry registry)
    {
        using var text = new MemoryStream();
        await registry.CollectAndExportAsTextAsync(text);
        return Encoding.UTF8.GetString(text.ToArray());
    }
}
