using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Execution;

/// <summary>Applies and deletes objects. An unchanged object is written again only every 30 seconds, to repair drift.</summary>
internal sealed class ObjectApplier(KubeApi api, TimeProvider time)
{
    private readonly ExpiringCache _written = new(TimeSpan.FromSeconds(30), time);

    public async Task SetAsync(ClusterLayout layout, DesiredObject subject, bool isWanted, CancellationToken cancellation)
    {
        string key = KeyOf(layout, subject);
        string content = isWanted ? subject.Json() : "";
        if (!_written.Has(key, content))
        {
            // A failed request may still have had an effect.
            _written.Remove(key);
            await (isWanted ? subject.ApplyAsync(api, cancellation) : subject.DeleteAsync(api, cancellation));
            _written.Set(key, content);
        }
    }

    /// <summary>Applies a workload and its ConfigMap. If the workload is invalid, its pods keep their configuration too.</summary>
    public async Task ApplyWorkloadAsync(
        ClusterLayout layout, DesiredObject configuration, DesiredObject workload, bool exists, CancellationToken cancellation)
    {
        if (!exists)
        {
            _written.Remove(KeyOf(layout, workload));
        }

        if (!_written.Has(KeyOf(layout, workload), workload.Json()))
        {
            await workload.ApplyAsync(api, cancellation, dryRun: true);
        }

        await SetAsync(layout, configuration, isWanted: true, cancellation);
        await SetAsync(layout, workload, isWanted: true, cancellation);
    }

    private static string KeyOf(ClusterLayout layout, DesiredObject subject) =>
        $"{layout.Cluster.Metadata.Uid}/{subject.Content.Metadata.NamespaceProperty}/{subject.Name}";
}
