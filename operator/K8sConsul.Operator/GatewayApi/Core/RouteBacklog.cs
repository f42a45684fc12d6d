using System.Collections.Concurrent;
using k8s.Models;
using K8sConsul.Entities.GatewayApi;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Keeps each version of a route out of the plans until its regular expressions have been checked.</summary>
/// <remarks>
/// One route can have thousands, and each takes milliseconds. Meanwhile plans use the route's previous version, as if the watch were late.
/// Routes of other controllers are checked too, because a Gateway with running pods can return to this one at any time.
/// </remarks>
/// <param name="check">Does the slow work, so that a plan finds it done.</param>
internal sealed class RouteBacklog(Action<KubeRoute> check)
{
    /// <summary>By UID: the newest version that has no need to wait.</summary>
    private readonly ConcurrentDictionary<string, KubeRoute> _ready = new(StringComparer.Ordinal);

    /// <summary>By UID. Null until the first plan.</summary>
    private volatile Dictionary<string, KubeRoute>? _waiting;

    /// <summary>The UIDs for which <see cref="Check"/> is due.</summary>
    public IEnumerable<string> Waiting => _waiting?.Keys.AsEnumerable() ?? [];

    /// <summary>The versions for the next plan. The first plan waits for all, or running gateways would lose routes.</summary>
    public KubeRoute[] Select(IReadOnlyList<KubeRoute> routes)
    {
        Dictionary<string, KubeRoute> waiting = new(StringComparer.Ordinal);
        List<KubeRoute> selected = [];
        foreach (KubeRoute route in routes)
        {
            if (_waiting is null || !MayHaveRegex(route))
            {
                _ready[route.Uid()] = route;
            }

            if (_ready.TryGetValue(route.Uid(), out KubeRoute? ready))
            {
                selected.Add(ready);
            }

            if (ready != route)
            {
                waiting[route.Uid()] = route;
            }
        }

        foreach (string deleted in _ready.Keys.Except(routes.Select(route => route.Uid()), StringComparer.Ordinal))
        {
            _ready.TryRemove(deleted, out _);
        }

        _waiting = waiting;
        return [.. selected];
    }

    /// <summary>It may run beside <see cref="Select"/>, which must be called again afterwards.</summary>
    public void Check(string uid)
    {
        if (_waiting?.GetValueOrDefault(uid) is not { } route)
        {
            return;
        }

        try
        {
            check(route);
        }
        finally
        {
            // If the check has failed, the plan fails in the same way, and reports the Gateway.
            _ready[uid] = route;
        }
    }

    /// <summary>The method of a GRPCRoute can become one. It must not fail for a malformed route, which would stop all plans.</summary>
    private static bool MayHaveRegex(KubeRoute route) => (route.Spec?.Rules ?? [])
        .SelectMany(rule => rule?.Matches ?? [])
        .OfType<MatchSpec>()
        .Any(match => (route.Kind == KubeRoute.GrpcKind && match.Method is not null)
            || (match.Headers ?? []).Concat(match.QueryParams ?? []).Append(match.Path)
                .Any(value => value?.Type == MatchTranslator.RegularExpression));
}
