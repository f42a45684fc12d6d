using k8s.Models;
using K8sConsul.Entities.GatewayApi;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Keeps a route with many regular expressions out of the plans until a worker has checked them.</summary>
/// <remarks>
/// One route can have thousands, and each takes milliseconds. Meanwhile plans use the route's previous version, so changes of other routes
/// overtake it. A plan therefore checks a few itself, and ordinary routes take effect in the order in which they were written.
/// Routes of other controllers are checked too, because a Gateway with running pods can return to this one at any time.
/// </remarks>
/// <param name="check">Does the slow work, so that a plan finds it done.</param>
internal sealed class RouteBacklog(Action<KubeRoute> check)
{
    /// <summary>The number of new regular expressions that one plan checks itself.</summary>
    public const int RegexesPerPlan = 32;

    /// <summary>By UID: the versions in the latest plan. Null until the first one.</summary>
    private Dictionary<string, KubeRoute>? _selected;

    /// <summary>By UID. An entry is dropped when its route stops waiting, so a check that ends later has no effect.</summary>
    private volatile Dictionary<string, WaitingRoute> _waiting = [];

    /// <summary>The UIDs for which <see cref="Check"/> is due.</summary>
    public IEnumerable<string> Waiting => _waiting.Keys;

    /// <summary>The versions for the next plan. The first plan checks all routes itself, or running gateways would lose some.</summary>
    public KubeRoute[] Select(IReadOnlyList<KubeRoute> routes)
    {
        Dictionary<string, KubeRoute> selected = new(StringComparer.Ordinal);
        Dictionary<string, WaitingRoute> waiting = new(StringComparer.Ordinal);
        int room = RegexesPerPlan;
        foreach (KubeRoute route in routes)
        {
            string uid = route.Uid();
            WaitingRoute? entry = _waiting.GetValueOrDefault(uid);
            KubeRoute? ready = entry?.Checked ?? _selected?.GetValueOrDefault(uid);
            int cost = _selected is null || ready == route ? 0 : RegexCountOf(route);
            if (cost <= room)
            {
                room -= cost;
                ready = route;
            }
            else
            {
                entry ??= new WaitingRoute();
                entry.Newest = route;
                waiting[uid] = entry;
            }

            if (ready is not null)
            {
                selected[uid] = ready;
            }
        }

        _selected = selected;
        _waiting = waiting;
        return [.. selected.Values];
    }

    /// <summary>It may run beside <see cref="Select"/>, which must be called again afterwards.</summary>
    public void Check(string uid)
    {
        if (_waiting.GetValueOrDefault(uid) is not { Newest: { } route } entry)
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
            entry.Checked = route;
        }
    }

    /// <summary>The method of a GRPCRoute can become one. It must not fail for a malformed route, which would stop all plans.</summary>
    private static int RegexCountOf(KubeRoute route)
    {
        MatchSpec[] matches = [.. (route.Spec?.Rules ?? []).SelectMany(rule => rule?.Matches ?? []).OfType<MatchSpec>()];
        int methods = route.Kind == KubeRoute.GrpcKind ? matches.Count(match => match.Method is not null) : 0;
        return methods + matches
            .SelectMany(match => (match.Headers ?? []).Concat(match.QueryParams ?? []).Append(match.Path))
            .Count(value => value?.Type == MatchTranslator.RegularExpression);
    }

    private sealed class WaitingRoute
    {
        /// <summary>Only <see cref="Select"/> writes it.</summary>
        public KubeRoute? Newest { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        /// <summary>Only <see cref="Check"/> writes it.</summary>
        public KubeRoute? Checked { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
    }
}
