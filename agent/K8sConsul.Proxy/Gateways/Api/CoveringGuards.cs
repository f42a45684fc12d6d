using K8sConsul.Mesh;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Gateways.Api;

/// <summary>Collects the guards that a request must pass besides its own rule, because a server may read it as one of theirs.</summary>
/// <param name="matched">The request's own rule.</param>
internal ref struct CoveringGuards(VirtualListener listener, ReadOnlySpan<char> host, ApiRule matched)
{
    private readonly ReadOnlySpan<char> _host = host;

    public readonly VirtualListener Listener => listener;

    public readonly ApiRule Matched => matched;

    /// <summary>Each has another policy, also than the request's own rule.</summary>
    public ApiRule[] Rules { get; set; } = [];

    /// <summary>Adds the guards for the request as its client has sent it, such as that of <c>/admin</c> for <c>/Admin</c>.</summary>
    /// <param name="paths">Its <see cref="PathReadings"/>.</param>
    /// <param name="targets">Those that may get the request.</param>
    /// <returns>False if its readings cannot be listed.</returns>
    public bool TryAddSent(RequestView request, string[] paths, scoped ReadOnlySpan<ApiTarget> targets)
    {
        if (!listener.CoversSpellings)
        {
            return true;
        }

        if (RequestReadings.Of(request, listener.TestsMethod) is not { } readings)
        {
            return false;
        }

        bool hasCandidates = AddCandidates(request, paths, readings, matched, scope: null);
        if (!hasCandidates && paths.Length == 0)
        {
            return true;
        }

        // A narrower rule may have hidden a guard of a service that gets the request.
        foreach (ApiTarget target in targets)
        {
            if (target is { Path: null, Error: null, Redirect: null })
            {
                var scope = RewriteScope.WithoutRewrite(target, matched);
                AddPaths(request, paths, scope);
                AddCandidates(request, paths, readings, matched, scope);
            }
        }

        return true;
    }

    /// <summary>Adds the guards for one form in which a service may get the request.</summary>
    /// <param name="paths">Its <see cref="PathReadings"/>.</param>
    public void AddRewritten<TRequest>(TRequest request, string[] paths, RewriteScope scope)
        where TRequest : IHttpRequestView
    {
        ApiRule? own = AddMatches(request, assumed: null, scope);
        AddPaths(request, paths, scope);
        AddCandidates(request, paths, readings: [], own, scope);
    }

    private static bool Has(ApiRule[] rules, RulePolicy policy) => Array.Exists(rules, rule => rule.Policy == policy);

    private void AddPaths<TRequest>(TRequest request, string[] paths, RewriteScope scope)
        where TRequest : IHttpRequestView
    {
        foreach (string path in paths)
        {
            AddMatches(new RequestReading(request, path: path), assumed: null, scope);
        }
    }

    /// <returns>Whether there were any.</returns>
    private bool AddCandidates<TRequest>(TRequest request, string[] paths, RequestReading[] readings, ApiRule? own, RewriteScope? scope)
        where TRequest : IHttpRequestView
    {
        bool hasCandidates = false;
        int position = 0;
        while (listener.Hosts.FindNext(_host, ref position) is { } rules)
        {
            List<GuardCandidate>? candidates = rules.Guards.Find(request, paths, readings, own?.Matcher);
            hasCandidates |= candidates is not null;
            for (int i = 0; i < candidates?.Count; i++)
            {
                ApiRule? assumed = candidates[i].Guard is { } guard ? rules.Rules[guard] : null;
                AddMatches(candidates[i].ToRequest(), assumed, scope);
            }
        }

        return hasCandidates;
    }

    /// <summary>Adds the guards that match a reading, up to the first rule that hides those behind it.</summary>
    /// <returns>That rule, if there is one.</returns>
    private ApiRule? AddMatches<TRequest>(TRequest reading, ApiRule? assumed, RewriteScope? scope)
        where TRequest : IHttpRequestView
    {
        while (listener.Match(_host, reading, assumed, scope) is { } rule)
        {
            Add(rule);
            scope = scope?.Behind(rule);
            if (scope is null)
            {
                return rule;
            }
        }

        return null;
    }

    private void Add(ApiRule rule)
    {
        if (rule.Policy is { Restricts: true } policy && policy != matched.Policy && !Has(Rules, policy))
        {
            Rules = [.. Rules, rule];
        }
    }
}
