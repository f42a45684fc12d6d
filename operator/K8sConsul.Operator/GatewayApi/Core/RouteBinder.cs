using K8sConsul.Entities.GatewayApi;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Attaches routes to the listeners of one Gateway. Routes must be given from the oldest to the newest.</summary>
internal sealed class RouteBinder(IReadOnlyList<ListenerRoutes> listeners, BackendResolver backends, ExtensionResolver extensions)
{
    private readonly ModelBudget _budget = new();
    private readonly Dictionary<(TranslatedRoute Route, BackendUse Use), ResolvedRoute> _resolved = [];

    /// <summary>The routes that had no room. A listener may still have their matches.</summary>
    private readonly Dictionary<TranslatedRoute, Objection> _refused = [];

    /// <param name="parent">It names the Gateway or one of its ListenerSets.</param>
    public RouteAttachment Attach(TranslatedRoute route, TargetReference parent)
    {
        List<ListenerRoutes> candidates = [.. listeners];
        Objection? refusal = Narrow(candidates, route, parent) ?? Add(candidates, route);

        // A TLSRoute can resolve differently on listeners of the two modes.
        Objection? unresolved = candidates.DefaultIfEmpty()
            .Select(one => Resolve(route, one).Unresolved)
            .FirstOrDefault(fault => fault is not null);
        return new RouteAttachment(route, parent, refusal, unresolved);
    }

    /// <returns>Why no candidate is left.</returns>
    private static Objection? Narrow(List<ListenerRoutes> candidates, TranslatedRoute route, TargetReference parent)
    {
        if (!Keep(one => one.Listener.IsNamedBy(route.Source, parent)))
        {
            string kind = parent.Kind ?? KubeGateway.KindName;
            string more = kind == ListenerSet.KindName ? ", or its Gateway does not allow it" : "";
            return new Objection("NoMatchingParent", $"the {kind} has no listener with this sectionName and port{more}");
        }

        if (!Keep(one => one.Listener.Admits(route.Source)))
        {
            return new Objection("NotAllowedByListeners", "no listener admits a route of this kind from this namespace: see allowedRoutes");
        }

        if (!Keep(one => one.Listener.HostnamesOf(route.Source).Length > 0))
        {
            return new Objection("NoMatchingListenerHostname", "no listener has a host name in common with the route");
        }

        return Keep(one => !one.IsClaimedByOtherKind(route))
            ? null
            : new Objection("HostnameConflict", "an older route of the other kind (HTTPRoute or GRPCRoute) lists this host name");

        bool Keep(Predicate<ListenerRoutes> fits)
        {
            candidates.RemoveAll(one => !fits(one));
            return candidates.Count > 0;
        }
    }

    /// <returns>Why the route is not accepted.</returns>
    private Objection? Add(List<ListenerRoutes> candidates, TranslatedRoute route)
    {
        // Two references of one route may lead to the same listener.
        List<ListenerRoutes> added = candidates.FindAll(one => !one.Contains(route));
        if (added.Count == 0 && _refused.TryGetValue(route, out Objection? earlier))
        {
            return earlier;
        }

        if (_budget.Reserve([.. added.Select(one => (Resolve(route, one), one.Listener.HostnamesOf(route.Source).Length))]) is { } full)
        {
            if (route.MayRestrictAccess)
            {
                FailRequests(added, route);
            }

            _refused[route] = full;
            return full;
        }

        bool isAccepted = route.Faults is null || route.Rules.Any(rule => rule.IsServed);
        added.ForEach(one => one.Add(route, Resolve(route, one), isAccepted));
        return isAccepted ? null : new Objection("UnsupportedValue", route.Faults!);
    }

    /// <summary>Fails the requests of a route that has no room. They would otherwise fall to a wider route, which may be open.</summary>
    private void FailRequests(List<ListenerRoutes> added, TranslatedRoute route)
    {
        const string Error = "the Gateway has no room for this route";
        int copies = added.Sum(one => one.Listener.HostnamesOf(route.Source).Length);

        // The matches of a route are the same on every listener.
        ResolvedRoute whole = Resolve(route, listener: null);
        ResolvedRoute matches = whole.Failing(Error);
        if (_budget.TryReserveSpare(matches, copies))
        {
            added.ForEach(one => one.Add(route, matches, isAccepted: false));
            return;
        }

        ResolvedRoute all = whole.FailingAll(Error);
        bool canAddHosts = _budget.TryReserveSpare(all, copies);
        added.ForEach(one => one.Close(route, all.Rules, canAddHosts));
    }

    private ResolvedRoute Resolve(TranslatedRoute route, ListenerRoutes? listener)
    {
        var use = BackendUse.Of(route.Source, listener?.Listener);
        if (!_resolved.TryGetValue((route, use), out ResolvedRoute? resolved))
        {
            resolved = new ResolvedRoute(route, use, backends, extensions);
            _resolved[(route, use)] = resolved;
        }

        return resolved;
    }
}
