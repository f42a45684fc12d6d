using K8sConsul.Controllers.Api;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Finds the plans that stay valid when only Services, endpoints and pods have changed, as in every rollout. Pure.</summary>
/// <remarks>
/// An informer replaces an object that changes, so references are compared. A plan also depends a little on Services and pods that it
/// does not use, through their addresses. The controller therefore plans all Gateways from time to time.
/// </remarks>
internal static class PlanReuse
{
    public static Dictionary<ObjectKey, GatewayPlan> Unaffected(GatewayApiPlan? previous, GatewayApiInput input)
    {
        if (previous?.Input is not { } before || !DiffersOnlyInBackends(before, input))
        {
            return [];
        }

        HashSet<ObjectKey> services =
        [
            .. Changed(before.Services.Values, input.Services.Values).Select(service => ObjectKey.Of(service)),
            .. Changed(before.Slices, input.Slices).Select(ServiceEndpoints.ServiceOf),
        ];
        HashSet<string> namespaces = [.. ChangedPods(previous, input).Select(pod => pod.Namespace)];
        return previous.Gateways
            .Where(one => !one.Value.Services.Any(service => services.Contains(service) || namespaces.Contains(service.Namespace)))
            .ToDictionary();
    }

    /// <summary>Only the namespaces of backends are compared, because the input has every pod of the cluster.</summary>
    private static HashSet<BackendPod> ChangedPods(GatewayApiPlan previous, GatewayApiInput input)
    {
        if (ReferenceEquals(previous.Input.Pods, input.Pods))
        {
            return [];
        }

        var used = previous.Services.Select(service => service.Namespace).ToHashSet(StringComparer.Ordinal);
        return Changed(previous.Input.Pods.Values.Where(IsUsed), input.Pods.Values.Where(IsUsed));

        bool IsUsed(BackendPod pod) => used.Contains(pod.Namespace);
    }

    /// <summary>Each snapshot has new lists. Every other member, also one that is added later, must be the same object.</summary>
    private static bool DiffersOnlyInBackends(GatewayApiInput before, GatewayApiInput after)
    {
        GatewayApiInput aligned = before with
        {
            Services = after.Services,
            Slices = after.Slices,
            Pods = after.Pods,
            Clusters = after.Clusters,
            Routes = after.Routes,
            Grants = after.Grants,
            TlsPolicies = after.TlsPolicies,
            Secrets = after.Secrets,
            Authorities = after.Authorities,
        };
        return aligned == after && AreSame(before.Clusters, after.Clusters) && AreSame(before.Routes, after.Routes)
            && AreSame(before.Grants, after.Grants) && AreSame(before.TlsPolicies, after.TlsPolicies)
            && AreSame(before.Secrets, after.Secrets) && AreSame(before.Authorities, after.Authorities);
    }

    private static bool AreSame(IEnumerable<object> before, IEnumerable<object> after) =>
        before.SequenceEqual(after, ReferenceEqualityComparer.Instance);

    private static bool AreSame<TKey, TValue>(IReadOnlyDictionary<TKey, TValue> before, IReadOnlyDictionary<TKey, TValue> after)
        where TValue : class =>
        before.Count == after.Count && before.All(one => ReferenceEquals(one.Value, after.GetValueOrDefault(one.Key)));

    /// <returns>The old and the new versions of what has changed.</returns>
    private static HashSet<T> Changed<T>(IEnumerable<T> before, IEnumerable<T> after)
        where T : class
    {
        var changed = new HashSet<T>(before, ReferenceEqualityComparer.Instance);
        changed.SymmetricExceptWith(after);
        return changed;
    }
}
