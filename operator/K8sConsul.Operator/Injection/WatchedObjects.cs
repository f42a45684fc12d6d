using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Injection;

internal static class WatchedObjects
{
    /// <summary>The average rate of a scan that repeats, so that 150,000 pods are listed every 25 minutes.</summary>
    private const int ObjectsPerSecond = 100;

    /// <summary>How long to pause after a scan that repeats.</summary>
    public static TimeSpan PauseAfter(int objects) => TimeSpan.FromSeconds(objects / ObjectsPerSecond);

    /// <summary>Lists the readable objects of all namespaces that the operator watches.</summary>
    /// <param name="unreadable">Receives the metadata of the others.</param>
    public static async Task<List<T>> ListWatchedAsync<T>(
        this KubeApi api,
        KubeResource<T> resource,
        Platform platform,
        Selection selection,
        CancellationToken cancellation,
        Func<T, T?>? reduce = null,
        List<V1ObjectMeta>? unreadable = null)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        List<T> found = [];
        foreach (string? inNamespace in (platform.Namespaces ?? []).DefaultIfEmpty())
        {
            try
            {
                ResourceList<T> list = await api.ListWithUnreadableAsync(resource, inNamespace, selection, cancellation, reduce);
                found.AddRange(list.Items);
                unreadable?.AddRange(list.Unreadable.Select(item => item.Stub.Metadata));
            }
            catch (KubeApiException refused) when (refused.IsForbidden && inNamespace is not null)
            {
                // A watched namespace was deleted, and with it both its objects and the operator's permissions there.
            }
        }

        return found;
    }

    /// <summary>Reads pods one by one and keeps none, so that their number does not affect memory.</summary>
    /// <returns>How long to pause before the next such scan.</returns>
    public static async Task<TimeSpan> ScanPodsAsync(
        this KubeApi api, Platform platform, Selection selection, Action<V1Pod> visit, CancellationToken cancellationToken)
    {
        int count = 0;
        await api.ListWatchedAsync(KubeResources.Pods, platform, selection, cancellationToken, pod =>
        {
            count++;
            visit(pod);
            return null;
        });
        return PauseAfter(count);
    }
}
