using K8sConsul.Contracts.Model;

namespace K8sConsul.Server.Overview;

/// <summary>A <see cref="KubernetesNote"/> with the time at which it arrived.</summary>
public sealed record OverviewNote(
    string Phase, string Step, string Message, DateTimeOffset Updated, IReadOnlyList<KubernetesBackup> Backups);
