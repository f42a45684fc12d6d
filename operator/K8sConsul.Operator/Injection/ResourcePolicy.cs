using k8s.Models;

namespace K8sConsul.Operator.Injection;

/// <summary>The LimitRanges and ResourceQuotas of a namespace. The API server checks every container against them, ours too. Pure.</summary>
internal sealed record ResourcePolicy(IReadOnlyList<V1LimitRange> Ranges, IReadOnlyList<V1ResourceQuota> Quotas)
{
    public static ResourcePolicy None { get; } = new([], []);

    private IEnumerable<V1LimitRangeItem> ContainerItems =>
        Ranges.SelectMany(range => range.Spec?.Limits ?? []).Where(item => item.Type == "Container");

    /// <summary>Changes the sidecar's amounts of one resource as little as the policy allows. It adds no limit that is not demanded.</summary>
    /// <param name="resource"><c>cpu</c> or <c>memory</c>.</param>
    /// <param name="defaults">Those of the cluster.</param>
    /// <param name="annotated">What the pod asks for. It is never changed: the API server's refusal says what is wrong with it.</param>
    public Amounts Fit(V1Pod pod, string resource, Amounts defaults, Amounts annotated)
    {
        if (AmountOf(pod.Spec.Resources?.Requests, resource) is not null || AmountOf(pod.Spec.Resources?.Limits, resource) is not null)
        {
            // The containers' requests must not exceed those of the pod, which the API server may have set to their sum.
            // A request that is absent would default to the limit.
            defaults = defaults.Limit is null
                ? default
                : new Amounts(0, Min(defaults.Limit, AmountOf(pod.Spec.Resources?.Limits, resource)));
        }

        V1LimitRangeItem[] items = [.. ContainerItems];
        decimal? min = items.Max(item => AmountOf(item.Min, resource));
        decimal? max = items.Min(item => AmountOf(item.Max, resource));
        decimal? ratio = items.Min(item => AmountOf(item.MaxLimitRequestRatio, resource));
        decimal? defaultLimit = DefaultLimitOf(resource);
        Amounts needed = NeededOf(resource);

        decimal? request = annotated.Request ?? defaults.Request;
        decimal? limit = annotated.Limit ?? defaults.Limit;
        if (limit is null && defaultLimit is null && (ratio is not null || IsDemanded(pod, "limits." + resource)))
        {
            limit = Max(needed.Limit, request);
        }

        if (annotated.Limit is null && (limit is not null || annotated.Request > defaultLimit))
        {
            limit = Min(Max(Max(limit, annotated.Request), min), max);
        }

        if (request is null && limit is null && defaultLimit is null && IsDemanded(pod, resource, "requests." + resource))
        {
            request = needed.Request;
        }

        if (annotated.Request is null && request is not null)
        {
            decimal? effectiveLimit = limit ?? defaultLimit;
            decimal? byRatio = effectiveLimit is { } known && ratio is > 0
                ? Math.Round(known / ratio.Value, resource == "cpu" ? 3 : 0, MidpointRounding.ToPositiveInfinity)
                : null;
            request = Min(Max(Max(request, min), byRatio), effectiveLimit);
        }

        return new Amounts(request, limit);
    }

    /// <summary>For a container of the operator's own pods. A default limit below its request gives way to the request.</summary>
    public Amounts FitStated(V1Pod pod, string resource, Amounts stated)
    {
        if (stated.Request > stated.Limit)
        {
            // That is a mistake in every namespace, and the API server's refusal names it.
            return stated;
        }

        bool needsLimit = stated.Limit is null && stated.Request > DefaultLimitOf(resource);
        return Fit(pod, resource, needsLimit ? stated with { Limit = stated.Request } : stated, annotated: default);
    }

    /// <summary>Whether the pod as a whole states requests or limits.</summary>
    public static bool HasPodResources(V1PodSpec spec) => spec.Resources is { Requests.Count: > 0 } or { Limits.Count: > 0 };

    /// <returns>Null also for an amount that is too large to compute with.</returns>
    public static decimal? AmountOf(IDictionary<string, ResourceQuantity>? amounts, string resource) =>
        amounts is not null && amounts.TryGetValue(resource, out ResourceQuantity? amount) && amount?.ToDouble() is < 1e24
            ? amount.ToDecimal()
            : null;

    /// <summary>What a proxy gets if something demands an amount that nobody has set.</summary>
    private static Amounts NeededOf(string resource) => resource == "cpu" ? new Amounts(0.02m, 0.25m) : new Amounts(48 << 20, 128 << 20);

    private static decimal? Min(decimal? left, decimal? right) => left is null || right < left ? right : left;

    private static decimal? Max(decimal? left, decimal? right) => left is null || right > left ? right : left;

    private decimal? DefaultLimitOf(string resource) =>
        ContainerItems.Select(item => AmountOf(item.DefaultProperty, resource)).FirstOrDefault(amount => amount is not null);

    /// <summary>A quota on an amount refuses a pod unless each container states that amount, or the pod as a whole has resources.</summary>
    private bool IsDemanded(V1Pod pod, params string[] names) =>
        !HasPodResources(pod.Spec)
        && Quotas.Any(quota => quota.Spec?.Hard is { } hard && names.Any(hard.ContainsKey) && QuotaScopes.Include(quota.Spec, pod));
}
