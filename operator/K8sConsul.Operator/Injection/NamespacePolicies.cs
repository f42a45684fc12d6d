using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;

namespace K8sConsul.Operator.Injection;

/// <summary>Reads the <see cref="ResourcePolicy"/> of a namespace.</summary>
internal static class NamespacePolicies
{
    public static KubeResource<V1LimitRange> LimitRanges { get; } = new("", "v1", "limitranges", "LimitRange");

    public static KubeResource<V1ResourceQuota> Quotas { get; } = new("", "v1", "resourcequotas", "ResourceQuota");

    /// <summary>The status of a quota changes with every pod, and no policy depends on it.</summary>
    public static bool HasSameRules(V1ResourceQuota before, V1ResourceQuota after) =>
        KubeJson.Serialize(before.Spec ?? new()) == KubeJson.Serialize(after.Spec ?? new());

    public static async Task<ResourcePolicy> ReadAsync(KubeApi api, string inNamespace, CancellationToken cancellationToken)
    {
        Task<IReadOnlyList<V1LimitRange>> ranges = ListIfAllowedAsync(api.Cache, LimitRanges, inNamespace, cancellationToken);
        Task<IReadOnlyList<V1ResourceQuota>> quotas = ListIfAllowedAsync(api.Cache, Quotas, inNamespace, cancellationToken);
        await Task.WhenAll(ranges, quotas);
        return new ResourcePolicy(await ranges, await quotas);
    }

    /// <summary>The quotas with their present usage, which the cache does not follow. Empty without the permission.</summary>
    public static Task<IReadOnlyList<V1ResourceQuota>> ReadUsageAsync(
        KubeApi api, string inNamespace, CancellationToken cancellationToken) =>
        ListIfAllowedAsync(new ReadCache(api, time: null), Quotas, inNamespace, cancellationToken);

    /// <summary>Without the permission, containers keep their amounts, and the API server explains it if they do not fit.</summary>
    private static async Task<IReadOnlyList<T>> ListIfAllowedAsync<T>(
        ReadCache source, KubeResource<T> resource, string inNamespace, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            return (await source.ListWithUnreadableAsync(resource, inNamespace, Selection.All, cancellationToken)).Items;
        }
        catch (KubeApiException refused) when (refused.IsForbidden)
        {
            return [];
        }
    }
}
