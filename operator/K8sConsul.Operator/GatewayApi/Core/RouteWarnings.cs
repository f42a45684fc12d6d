using k8s;
using k8s.Models;
using K8sConsul.Mesh;
using K8sConsul.Mesh.Reviews;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Finds the rules of one Gateway's routes that do not take effect as they are written. Pure.</summary>
internal static class RouteWarnings
{
    /// <summary>It may compile regular expressions, so it is no part of a plan.</summary>
    /// <returns>The texts, by <see cref="TranslatedRoute.Name"/>, or by <see cref="EntryReview.OwnerOf"/> for a router.</returns>
    public static ILookup<string, string> Of(GatewayPlan plan)
    {
        TranslatedRoute[] routes = [.. plan.Attachments.Select(attachment => attachment.Route).Distinct()];
        var namespaces = routes.ToDictionary(route => route.Name, route => route.Source.Namespace(), StringComparer.Ordinal);
        return GatewayReview.Of(plan.Model, PlacesOf(routes), routers: BackendRouters.EntriesOf(plan))
            .Select(warning => WithoutOtherNamespace(warning, namespaces))
            .Concat(OfStreams(plan))
            .Distinct()
            .ToLookup(warning => warning.Place.Owner, warning => warning.Text, StringComparer.Ordinal);
    }

    /// <summary>What <see cref="Of"/> depends on. Endpoints and statuses change far more often, and are not part of it.</summary>
    public static object[] InputsOf(GatewayPlan plan) =>
    [
        VersionOf(plan.Gateway), plan.Model.Listeners.Sum(listener => listener.Hosts.Sum(host => host.Rules.Count)),
        plan.Input.ListenerSets, plan.Input.Namespaces, plan.Input.ProtectionFilters, plan.Input.AuthFilters, plan.Input.JwtProviders,
        plan.Input.Policies, .. plan.Attachments.Select(attachment => VersionOf(attachment.Route.Source)),
        .. plan.Model.Backends.Select(backend => $"{backend.Name}={string.Join(',', backend.RoutedServices())}"),
        .. BackendRouters.Of(plan).Select(router => VersionOf(router.Resource)),
    ];

    private static object VersionOf(IKubernetesObject<V1ObjectMeta> source) => (source.Uid(), source.Generation());

    private static Dictionary<HttpMatch, RulePlace> PlacesOf(TranslatedRoute[] routes)
    {
        var places = new Dictionary<HttpMatch, RulePlace>(ReferenceEqualityComparer.Instance);
        foreach (TranslatedRoute route in routes)
        {
            foreach ((int index, TranslatedRule rule) in route.Rules.Index())
            {
                var place = new RulePlace(route.Name, $"rules[{index}]", HasSeveralMatches: rule.Matches.Count > 1);
                foreach (HttpMatch match in rule.Matches)
                {
                    places[match] = place;
                }
            }
        }

        return places;
    }

    /// <summary>A route's author may not be allowed to read the names and paths of another namespace.</summary>
    private static RuleWarning WithoutOtherNamespace(RuleWarning warning, Dictionary<string, string> namespaces)
    {
        if (warning.Cause.Length == 0 || namespaces.GetValueOrDefault(warning.Cause) == namespaces.GetValueOrDefault(warning.Place.Owner))
        {
            return warning;
        }

        string deed = warning.IsByRewrite ? "reaches the same paths of the service because of a rewrite" : "has precedence";
        return warning with { Reason = "a route of another namespace " + deed, Cause = "" };
    }

    /// <summary>Of the TCPRoutes or TLSRoutes for one host name, all are accepted, but only the oldest is in the model.</summary>
    private static IEnumerable<RuleWarning> OfStreams(GatewayPlan plan)
    {
        IEnumerable<GatewayRule> rules = plan.Model.Listeners
            .Where(listener => listener.Protocol != GatewayListener.Http)
            .SelectMany(listener => listener.Hosts)
            .SelectMany(host => host.Rules);
        var served = new HashSet<HttpMatch>(rules.Select(rule => rule.Match), ReferenceEqualityComparer.Instance);
        return
            from listener in plan.Listeners
            where listener.Listener.IsServed && !listener.Listener.Spec.SpeaksHttp()
            from route in listener.Routes
            where !route.Rules.Any(rule => served.Contains(rule.Match))
            select new RuleWarning(new RulePlace(route.Name), "gets no connections", "an older route takes them");
    }
}
