using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Gateways.Api;

/// <summary>Decides which rules have a say about a request in the form in which a service gets it.</summary>
/// <param name="Services">Those that may get the request.</param>
/// <param name="Target">What the prefix of the request's own rule has become.</param>
/// <param name="Mounted">The same without the mount that a filter has set; null if none has.</param>
internal sealed record RewriteScope(HashSet<string> Services, RewriteTarget Target, RewriteTarget? Mounted)
{
    /// <summary>If it is set, no other rule counts, and this one always does.</summary>
    public ApiRule? OnlyRule { get; init; }

    /// <summary>Set if the request is not rewritten. It always counts, also for the copy that its mirror gets.</summary>
    private ApiRule? OwnRule { get; init; }

    /// <summary>For the readings of a request that is forwarded as it is. Its rule has no target that it means to open.</summary>
    public static RewriteScope WithoutRewrite(HashSet<string> services, ApiRule ownRule) =>
        new(services, new RewriteTarget("/"), Mounted: null) { OwnRule = ownRule };

    /// <summary>Whether a rule that matches a reading of the request counts. It must forward that path to the service unchanged.</summary>
    /// <remarks>An invalid rule may have lost its backends along with its guards, so it counts for every service.</remarks>
    public bool Concerns<TRequest>(ApiRule rule, TRequest reading)
        where TRequest : IHttpRequestView
    {
        if (OnlyRule is not null)
        {
            return ReferenceEquals(rule, OnlyRule);
        }

        if (ReferenceEquals(rule, OwnRule))
        {
            return true;
        }

        if (rule.Policy is not { Restricts: true } policy)
        {
            return rule.KeepsPathTo(Services);
        }

        return (policy.IsInvalid || rule.KeepsPathTo(Services))
            && (OwnRule is not null || !Target.Spares(rule.Matcher, reading))
            && Mounted?.Spares(rule.Matcher, reading) != true;
    }

    /// <summary>Whether a target of a guard rewrites requests to this path of the service, and the guard therefore protects it.</summary>
    public bool IsProtectedBy(ApiTarget guard, ReadOnlySpan<char> path) =>
        guard.Path?.Target is { } guarded
        && guarded.Contains(path)
        && !Target.Spares(guarded, path)
        && Mounted?.Spares(guarded, path) != true
        && guard.Chains.LeadsTo(Services);
}
