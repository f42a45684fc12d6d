using k8s.Models;

namespace K8sConsul.Operator.Injection;

/// <summary>Whether the quotas of a namespace have room for a pod that takes the place of another. Pure.</summary>
internal static class QuotaRoom
{
    /// <param name="present">The pods that are to be replaced. The largest counts, so that only a certain shortage is reported.</param>
    /// <returns>Which quota would refuse the new pod, or null.</returns>
    public static string? Shortage(IEnumerable<V1ResourceQuota> quotas, V1PodSpec next, IReadOnlyList<V1Pod> present)
    {
        var added = new V1Pod { Spec = next };
        foreach (V1ResourceQuota quota in quotas.Where(it => it.Spec?.Hard is not null && QuotaScopes.Include(it.Spec, added)))
        {
            V1Pod[] counted = [.. present.Where(pod => QuotaScopes.Include(quota.Spec, pod))];
            foreach ((string name, ResourceQuantity hard) in quota.Spec.Hard)
            {
                decimal growth = AmountOf(next, name) - counted.Select(pod => AmountOf(pod.Spec, name)).DefaultIfEmpty().Max();

                // Without growth, a quota can be short because it was lowered below its present use.
                if (present.Count > 0 && AmountOf(next, name) > 0
                    && ResourcePolicy.AmountOf(quota.Status?.Used, name) + growth > hard.ToDecimal())
                {
                    return $"the ResourceQuota {quota.Name()} has no room for more {name}, even without the old pod";
                }
            }
        }

        return null;
    }

    /// <summary>Whether a pod has the requests and limits that a template states. Admission may have added others.</summary>
    public static bool HasSizeOf(V1PodSpec pod, V1PodSpec template)
    {
        IEnumerable<string> limits = template.Containers.SelectMany(static it => NamesOf("limits.", it.Resources?.Limits));
        IEnumerable<string> requests = template.Containers.SelectMany(static it => NamesOf("requests.", it.Resources?.Requests));
        return limits.Concat(requests).All(name => AmountOf(pod, name) == AmountOf(template, name));
    }

    private static IEnumerable<string> NamesOf(string prefix, IDictionary<string, ResourceQuantity>? amounts) =>
        amounts?.Keys.Select(resource => prefix + resource) ?? [];

    /// <param name="name">As a quota has it. A name without a prefix means the requests.</param>
    private static decimal AmountOf(V1PodSpec pod, string name) =>
        name is "pods" or "count/pods" ? 1 : pod.Containers.Sum(container => AmountOf(container, name));

    private static decimal AmountOf(V1Container container, string name) => name.Split('.', 2) switch
    {
        ["limits", var resource] => ResourcePolicy.AmountOf(container.Resources?.Limits, resource) ?? 0,
        ["requests", var resource] => ResourcePolicy.AmountOf(container.Resources?.Requests, resource) ?? 0,
        _ => ResourcePolicy.AmountOf(container.Resources?.Requests, name) ?? 0,
    };
}
