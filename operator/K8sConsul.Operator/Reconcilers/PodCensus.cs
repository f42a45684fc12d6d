using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Timing;

namespace K8sConsul.Operator.Reconcilers;

/// <param name="First">Null if there is none.</param>
internal sealed record PodCount(int Count, ObjectKey? First);

/// <summary>Counts pods of all namespaces for a cluster. A large count takes minutes, so it goes on between reconciles.</summary>
/// <param name="lifetimeOf">How long a result is used, besides the pause that the size of its scan requires.</param>
internal sealed class PodCensus(KubeApi api, Selection selection, Func<PodCount, TimeSpan> lifetimeOf, TimeProvider time)
{
    /// <summary>How long the reconcile that starts a scan waits for it.</summary>
    private static readonly TimeSpan _waitMax = TimeSpan.FromSeconds(2);

    /// <summary>By the cluster's UID. Only that cluster's reconcile uses an entry.</summary>
    private readonly RecentMap<string, Census> _censuses = new(TimeSpan.FromHours(1), time, StringComparer.Ordinal);

    /// <param name="subject">Changes when earlier results no longer apply.</param>
    /// <param name="cancellationToken">Also ends a scan that outlasts this call.</param>
    /// <returns>The latest result. Null: the first scan for this subject has not ended.</returns>
    public async Task<PodCount?> CountAsync(
        ClusterLayout layout, string subject, Func<V1Pod, bool> isCounted, CancellationToken cancellationToken)
    {
        Census census = _censuses.GetOrAdd(layout.Cluster.Metadata.Uid, static _ => new Census());
        bool isValid = census.Last is { } last && last.Subject == subject && time.GetElapsedTime(last.EndedAt) < last.Lifetime;
        if (census.Scan is null && !isValid)
        {
            census.Scan = ScanAsync(layout.Platform, subject, isCounted, cancellationToken);
            await FirstTask.WaitAsync([census.Scan], _waitMax, time, cancellationToken);
        }

        if (census.Scan is { IsCompleted: true } ended)
        {
            census.Scan = null;
            census.Last = await ended;
        }

        return census.Last?.Subject == subject ? census.Last.Count : null;
    }

    private async Task<Result> ScanAsync(
        Platform platform, string subject, Func<V1Pod, bool> isCounted, CancellationToken cancellationToken)
    {
        int count = 0;
        ObjectKey? first = null;
        TimeSpan pause = await api.ScanPodsAsync(platform, selection, Visit, cancellationToken);
        var result = new PodCount(count, first);
        return new Result(subject, result, time.GetTimestamp(), lifetimeOf(result) + pause);

        void Visit(V1Pod pod)
        {
            if (isCounted(pod))
            {
                count++;
                first ??= ObjectKey.Of(pod);
            }
        }
    }

    private sealed record Result(string Subject, PodCount Count, long EndedAt, TimeSpan Lifetime);

    private sealed class Census
    {
        public Task<Result>? Scan { get; set; }

        public Result? Last { get; set; }
    }
}
