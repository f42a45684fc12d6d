using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Gateways.Api;

/// <summary>Decides which rules have a say about a request in the form in which a service gets it.</summary>
/// <remarks>
/// A narrower rule hides a guard only if it leads to the same service, and no filter of its own leads it to another page than the request.
/// </remarks>
/// <param name="By">The target of the request's own rule that forwards it.</param>
/// <param name="Services">Those that may get the request.</param>
/// <param name="Target">What the prefix of the request's own rule has become.</param>
/// <param name="Mounted">The same without the mount that a filter has set; null if none has.</param>
internal sealed record RewriteScope(ApiTarget By, HashSet<string> Services, RewriteTarget Target, RewriteTarget? Mounted)
{
    /// <summary>If it is set, no other rule counts, and this one always does.</summary>
    public ApiRule? OnlyRule { get; init; }

    /// <summary>Set if the request is not rewritten. It always counts, also for the copy that its mirror gets.</summary>
    private ApiRule? OwnRule { get; init; }

    /// <summary>The guards that have been found already, and hide no other.</summary>
    private ApiRule[] Skipped { get; init; } = [];

    /// <summary>For the readings of a request that is forwarded as it is. Its rule has no target that it means to open.</summary>
    public static RewriteScope WithoutRewrite(ApiTarget by, ApiRule ownRule) =>
        new(by, by.Chains.Services, new RewriteTarget("/"), Mounted: null) { OwnRule = ownRule };

    /// <summary>Whether a rule that matches a reading of the request counts.</summary>
    /// <remarks>An invalid rule may have lost its backends along with its guards, so it counts for every service.</remarks>
    public bool Concerns<TRequest>(ApiRule rule, TRequest reading)
        where TRequest : IHttpRequestView
    {
        if (OnlyRule is not null)
        {
            return ReferenceEquals(rule, OnlyRule);
        }

        if (IsSkipped(rule))
        {
            return false;
        }

        if (ReferenceEquals(rule, OwnRule))
        {
            return true;
        }

        if (rule.Policy is not { Restricts: true } policy)
        {
            return LeadsToSamePage(rule);
        }

        return (policy.IsInvalid || GuardsOwnPaths(rule))
            && (OwnRule is not null || !Target.Spares(rule.Matcher, reading))
            && Mounted?.Spares(rule.Matcher, reading) != true;
    }

    /// <summary>The scope in which to look for further guards behind a rule that counts.</summary>
    /// <returns>Null if the rule hides them.</returns>
    public RewriteScope? Behind(ApiRule rule)
    {
        bool hidesGuards = OnlyRule is not null || ReferenceEquals(rule, OwnRule) || LeadsToSamePage(rule);
        return hidesGuards ? null : this with { Skipped = [.. Skipped, rule] };
    }

    /// <summary>Whether a target of a guard rewrites requests to this path of the service, and the guard therefore protects it.</summary>
    public bool IsProtectedBy(ApiTarget guard, ReadOnlySpan<char> path) =>
        guard.Path?.Target is { } guarded
        && guarded.Contains(path)
        && !Target.Spares(guarded, path)
        && Mounted?.Spares(guarded, path) != true
        && guard.Chains.LeadsTo(Services);

    private bool IsSkipped(ApiRule rule) => Skipped.Contains(rule, ReferenceEqualityComparer.Instance);

    private bool LeadsToSamePage(ApiRule rule)
    {
        foreach (ApiTarget target in rule.Targets)
        {
            if (target.ForwardsLike(By) && target.Chains.LeadsTo(Services))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>After a rewrite, a guard that rewrites too protects other paths than its own. See <see cref="IsProtectedBy"/>.</summary>
    private bool GuardsOwnPaths(ApiRule guard)
    {
        foreach (ApiTarget target in guard.Targets)
        {
            if ((OwnRule is not null || target.Path is null) && target.Chains.LeadsTo(Services))
            {
                return true;
            }
        }

        return false;
    }
}
