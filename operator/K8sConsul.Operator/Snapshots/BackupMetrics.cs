using Cronos;
using K8sConsul.Entities;
using Prometheus;

namespace K8sConsul.Operator.Snapshots;

/// <summary>The age of each backup, computed at each scrape, so that it also grows while reconciles fail.</summary>
public static class BackupMetrics
{
    private static readonly string[] Labels = ["backup_namespace", "backup", "consul_cluster"];

    public static void Register(CollectorRegistry registry, Func<IEnumerable<ConsulBackup>> backups, TimeProvider time)
    {
        MetricFactory factory = Prometheus.Metrics.WithCustomRegistry(registry);
        Gauge age = factory.CreateGauge(
            "k8sconsul_backup_age_seconds", "Time since the last successful snapshot, or since the backup was created.", Labels);
        Gauge overdue = factory.CreateGauge(
            "k8sconsul_backup_overdue_seconds", "Time since the first scheduled snapshot that has not succeeded.", Labels);
        registry.AddBeforeCollectCallback(() =>
        {
            DateTime now = time.GetUtcNow().UtcDateTime;
            ConsulBackup[] all = [.. backups()];
            Update(age, all, backup => now - AgeOrigin(backup));
            Update(overdue, all, backup => now - DueSince(backup, now));
        });
    }

    private static DateTime? AgeOrigin(ConsulBackup backup) => backup.Status?.LastSuccess ?? backup.Metadata.CreationTimestamp;

    private static DateTime? DueSince(ConsulBackup backup, DateTime now) =>
        BackupController.Validate(backup.Spec, now, out CronExpression? schedule) is null
            ? BackupController.Due(schedule, backup.Status?.LastSuccess, backup.Metadata.CreationTimestamp ?? now)
            : AgeOrigin(backup);

    private static void Update(Gauge gauge, ConsulBackup[] backups, Func<ConsulBackup, TimeSpan?> valueOf)
    {
        Dictionary<string, string[]> stale = gauge.GetAllLabelValues().ToDictionary(KeyOf, StringComparer.Ordinal);
        foreach (ConsulBackup backup in backups)
        {
            string[] labels = [backup.Metadata.NamespaceProperty, backup.Metadata.Name, backup.Spec.Cluster];
            gauge.WithLabels(labels).Set(Math.Max(0, valueOf(backup)?.TotalSeconds ?? 0));
            stale.Remove(KeyOf(labels));
        }

        foreach (string[] labels in stale.Values)
        {
            gauge.RemoveLabelled(labels);
        }
    }

    private static string KeyOf(string[] labels) => string.Join('/', labels);
}
