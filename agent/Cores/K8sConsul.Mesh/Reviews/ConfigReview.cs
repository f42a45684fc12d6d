using System.Runtime.CompilerServices;
using K8sConsul.Mesh.ApiEntries;
using static K8sConsul.Go.GoText;
using static K8sConsul.Mesh.Reviews.EntryReview;

namespace K8sConsul.Mesh.Reviews;

/// <summary>The warnings about the config entries of one state. An instance serves one request.</summary>
public sealed class ConfigReview(IConfigEntries entries)
{
    /// <summary>By the entry of a gateway: its last review, which holds for as long as it has the same inputs.</summary>
    private static readonly ConditionalWeakTable<OpaqueEntry, Reviewed> _reviewed = [];

    /// <summary>The place of each of a route's <see cref="RouteEntry.Rules"/>.</summary>
    private static readonly ConditionalWeakTable<RouteEntry, RulePlace[]> _places = [];

    private readonly RequestNormalization? _normalization = entries.Normalization();
    private readonly Dictionary<string, ApiGatewayEntries?> _gateways = new(StringComparer.Ordinal);
    private readonly Dictionary<ApiGatewayEntries, Reviewed> _reviews = [];
    private readonly Dictionary<string, bool> _providers = new(StringComparer.Ordinal);

    /// <summary>All warnings about an entry, also those for which a route has a condition of its own.</summary>
    public IEnumerable<RuleWarning> About(ConfigEntry entry) => entry switch
    {
        ServiceRouterEntry router when RewriteReview.Concerns(router) => Of(entry, _normalization).Concat(OfGatewaysTo(router)),
        { Kind: ConfigEntryKinds.ApiGateway } => Of(entry, _normalization).Concat(OfProviders(entry)),
        _ => AsRoute(entry) is { } route ? OfReferences(route).Concat(OfRules(route)) : Of(entry, _normalization),
    };

    /// <summary>The warnings about an entry that has just been written or deleted, and those that it causes in other entries.</summary>
    public IEnumerable<RuleWarning> AfterChange(string kind, string name)
    {
        ConfigEntry? entry = entries.Find(kind, name);
        IEnumerable<RuleWarning> others = kind switch
        {
            ConfigEntryKinds.ApiGateway => RouteEntry.Of(name, entries).SelectMany(OfReferences).Concat(OfGateway(name)),
            ConfigEntryKinds.JwtProvider when entry is null =>
                entries.OfKind(ConfigEntryKinds.HttpRoute).Concat(entries.OfKind(ConfigEntryKinds.ApiGateway)).SelectMany(OfProviders),
            _ when AsRoute(entry) is { } route => GatewaysOf(route).SelectMany(static it => it.ByOwner).SelectMany(static same => same),
            _ => [],
        };
        string owner = OwnerOf(kind, name);
        return (entry is null ? [] : About(entry)).Concat(others.Where(warning => warning.Cause == owner)).Distinct();
    }

    internal IEnumerable<RuleWarning> OfRules(RouteEntry route)
    {
        RulePlace place = PlaceOf(route.Entry);
        IEnumerable<RuleWarning> unbound = route.Parents.Count == 0 ? [new(place, "is not bound", "it has no Parents")] : [];
        return unbound
            .Concat(Of(route.Entry, _normalization))
            .Concat(GatewaysOf(route).SelectMany(gateway => gateway.ByOwner[place.Owner]))
            .DistinctBy(static warning => warning.Text, StringComparer.Ordinal);
    }

    /// <summary>All routes share one instance, so the gateway is decoded and validated once, and its routes are listed once.</summary>
    internal ApiGatewayEntries? FindGateway(string name)
    {
        if (!_gateways.TryGetValue(name, out ApiGatewayEntries? gateway))
        {
            gateway = ApiGatewayEntries.Find(name, entries);
            _gateways.Add(name, gateway);
        }

        return gateway;
    }

    /// <summary>Validating a provider parses its keys, so that happens once for all routes.</summary>
    internal bool HasProvider(string name)
    {
        if (!_providers.TryGetValue(name, out bool isValid))
        {
            isValid = JwtProvider.Find(name, entries) is not null;
            _providers.Add(name, isValid);
        }

        return isValid;
    }

    private static RouteEntry? AsRoute(ConfigEntry? entry) =>
        entry is OpaqueEntry { Kind: ConfigEntryKinds.HttpRoute or ConfigEntryKinds.TcpRoute } route ? RouteEntry.Read(route) : null;

    private static RulePlace[] PlacesOf(RouteEntry route) =>
    [
        .. from rule in route.Entry.ReadLeniently<HttpRouteSpec>().Rules.Index()
           let place = PlaceOf(route.Entry, $"Rules[{rule.Index}]") with { HasSeveralMatches = rule.Item.Matches.Count > 1 }
           from copy in Enumerable.Repeat(place, Math.Max(rule.Item.Matches.Count, 1))
           select copy,
    ];

    private static Reviewed Review(
        ApiGatewayEntries gateway, RequestNormalization? normalization, ServiceRouterEntry[] routers, OpaqueEntry[] providers)
    {
        ConfigEntry[] others = [.. routers, .. providers];
        if (_reviewed.TryGetValue(gateway.Entry, out Reviewed? known)
            && known.Normalization == normalization
            && known.Routes.SequenceEqual(gateway.Routes)
            && known.Others.SequenceEqual<object>(others, ReferenceEqualityComparer.Instance))
        {
            return known;
        }

        var places = new Dictionary<HttpMatch, RulePlace>(ReferenceEqualityComparer.Instance);
        foreach (RouteEntry route in gateway.Routes.Where(static route => route.Protocol == GatewayListener.Http))
        {
            foreach ((GatewayRule rule, RulePlace place) in route.Rules.Zip(_places.GetValue(route, PlacesOf)))
            {
                places[rule.Match] = place;
            }
        }

        string owner = PlaceOf(gateway.Entry).Owner;
        GatewayModel model = gateway.ToModel(warnings: []) with
        {
            JwtProviders = [.. providers.Select(JwtProvider.Read)],
        };
        RuleWarning[] warnings = GatewayReview.Of(model, places, normalization, owner, routers);
        ILookup<string, RuleWarning> byOwner = warnings.ToLookup(static warning => warning.Place.Owner, StringComparer.Ordinal);
        var reviewed = new Reviewed(gateway.Routes, others, normalization, byOwner);
        _reviewed.AddOrUpdate(gateway.Entry, reviewed);
        return reviewed;
    }

    private IEnumerable<RuleWarning> OfGateway(string name) =>
        FindGateway(name) is { } gateway ? ReviewOnce(gateway).ByOwner.SelectMany(static same => same) : [];

    private IEnumerable<RuleWarning> OfGatewaysTo(ServiceRouterEntry router) => entries.OfKind(ConfigEntryKinds.ApiGateway)
        .Select(entry => FindGateway(entry.Name))
        .OfType<ApiGatewayEntries>()
        .Where(gateway => gateway.Routes.Any(route => route.Services.Contains(router.Name, StringComparer.Ordinal)))
        .SelectMany(gateway => ReviewOnce(gateway).ByOwner[PlaceOf(router).Owner])
        .DistinctBy(static warning => warning.Place);

    private IEnumerable<RuleWarning> OfReferences(RouteEntry route)
    {
        RulePlace place = PlaceOf(route.Entry);
        IEnumerable<RuleWarning> invalid = route.Error is { } error ? [new(place, "is not served", error)] : [];
        IEnumerable<RuleWarning> unbound =
            from parent in route.Parents
            let bound = ApiEntryStatus.Bound(route, parent, FindGateway(parent.Name))
            where bound.Status != "True"
            select new RuleWarning(place, $"is not bound to {Quote(parent.Name)}", bound.Message)
            {
                Cause = OwnerOf(ConfigEntryKinds.ApiGateway, parent.Name),
            };
        return invalid.Concat(unbound).Concat(OfProviders(route.Entry));
    }

    private IEnumerable<RuleWarning> OfProviders(ConfigEntry entry) =>
        from name in JwtReferences.Of(entry)
        where !HasProvider(name)
        select new RuleWarning(PlaceOf(entry), "cannot verify tokens", $"there is no valid jwt-provider entry {Quote(name)}")
        {
            Cause = OwnerOf(ConfigEntryKinds.JwtProvider, name),
        };

    private IEnumerable<Reviewed> GatewaysOf(RouteEntry route) => route.Parents
        .Where(_ => route.Protocol == GatewayListener.Http)
        .Select(static parent => parent.Name)
        .Distinct(StringComparer.Ordinal)
        .Select(FindGateway)
        .OfType<ApiGatewayEntries>()
        .Select(ReviewOnce);

    private Reviewed ReviewOnce(ApiGatewayEntries gateway)
    {
        if (!_reviews.TryGetValue(gateway, out Reviewed? reviewed))
        {
            IEnumerable<ServiceRouterEntry> routers = gateway.Routes.SelectMany(static route => route.Services)
                .Distinct(StringComparer.Ordinal)
                .Select(service => entries.Find(ConfigEntryKinds.ServiceRouter, service))
                .OfType<ServiceRouterEntry>();
            reviewed = Review(gateway, _normalization, [.. routers.Where(RewriteReview.Concerns)], ProvidersOf(gateway));
            _reviews.Add(gateway, reviewed);
        }

        return reviewed;
    }

    /// <summary>A single provider cannot conflict with another, so the review does not depend on it.</summary>
    private OpaqueEntry[] ProvidersOf(ApiGatewayEntries gateway)
    {
        string[] names = [.. JwtReferences.Of([gateway.Entry, .. gateway.Routes.Select(static route => route.Entry)])];
        return names.Length < 2 ? [] : [.. names.Select(name => entries.Find(ConfigEntryKinds.JwtProvider, name)).OfType<OpaqueEntry>()];
    }

    /// <param name="Others">Its routers and providers.</param>
    private sealed record Reviewed(
        IReadOnlyList<RouteEntry> Routes,
        ConfigEntry[] Others,
        RequestNormalization? Normalization,
        ILookup<string, RuleWarning> ByOwner);
}
