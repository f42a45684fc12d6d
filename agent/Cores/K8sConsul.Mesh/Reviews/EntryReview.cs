using System.Runtime.CompilerServices;
using K8sConsul.Mesh.ApiEntries;

namespace K8sConsul.Mesh.Reviews;

/// <summary>The warnings that follow from one config entry, and from how the mesh normalizes paths.</summary>
public static class EntryReview
{
    /// <summary>Entries are immutable, and a review may compile regular expressions.</summary>
    private static readonly ConditionalWeakTable<ConfigEntry, Reviewed> _known = [];

    /// <summary>The kinds whose warnings always count. Those of a JWT provider count only while it is in use.</summary>
    public static IReadOnlyList<string> Kinds { get; } =
    [
        ConfigEntryKinds.ServiceIntentions, ConfigEntryKinds.HttpRoute, ConfigEntryKinds.TcpRoute, ConfigEntryKinds.ServiceRouter,
        ConfigEntryKinds.ServiceDefaults, ConfigEntryKinds.ApiGateway,
    ];

    /// <param name="normalization">From the mesh entry; null for the defaults.</param>
    public static IReadOnlyList<RuleWarning> Of(ConfigEntry entry, RequestNormalization? normalization = null)
    {
        if (!_known.TryGetValue(entry, out Reviewed? known) || known.Normalization != normalization)
        {
            known = new Reviewed(normalization, [.. Find(entry, new RuleReview(normalization))]);
            _known.AddOrUpdate(entry, known);
        }

        return known.Warnings;
    }

    public static string OwnerOf(string kind, string name) => $"{kind}/{name}";

    internal static RulePlace PlaceOf(ConfigEntry entry, string rule = "") => new(OwnerOf(entry.Kind, entry.Name), rule);

    private static IEnumerable<RuleWarning> Find(ConfigEntry entry, RuleReview review) => entry switch
    {
        ServiceIntentionsEntry intentions => OfIntentions(intentions, review),
        ServiceRouterEntry router => OfOrder(router, "Routes", router.Routes.Select(static route => route.Match?.Http), review),
        ServiceDefaultsEntry { RateLimits.InstanceLevel.Routes: var routes } =>
            OfOrder(entry, "RateLimits.InstanceLevel.Routes", routes.Select(static route => route.ToMatch()), review),
        OpaqueEntry { Kind: ConfigEntryKinds.HttpRoute } route =>
            from rule in route.ReadLeniently<HttpRouteSpec>().Rules.Index()
            where rule.Item.Filters.Jwt is { Providers.Count: 0 }
            select EmptyJwt(PlaceOf(entry, $"Rules[{rule.Index}]")),
        OpaqueEntry { Kind: ConfigEntryKinds.ApiGateway } gateway =>
            from listener in gateway.ReadLeniently<ApiGatewaySpec>().Listeners.Index()
            where listener.Item is { Default.Jwt.Providers.Count: 0 } or { Override.Jwt.Providers.Count: 0 }
            select EmptyJwt(PlaceOf(entry, $"Listeners[{listener.Index}]")),
        OpaqueEntry { Kind: ConfigEntryKinds.JwtProvider } provider => ProviderReview.Of(provider),
        _ => [],
    };

    private static RuleWarning EmptyJwt(RulePlace place) => new(place, "has a JWT block that requires no token", "it has no Providers");

    private static RuleWarning[] OfOrder(ConfigEntry entry, string field, IEnumerable<HttpMatch?> matches, RuleReview review)
    {
        review.Add([.. matches.Select(RuleOf)]);
        return review.Warnings;

        SampledRule RuleOf(HttpMatch? match, int index) =>
            new(PlaceOf(entry, $"{field}[{index}]"), match ?? new HttpMatch(), RuleGuards.None, review.Budget)
            {
                MatchesReadings = entry is ServiceDefaultsEntry,
            };
    }

    private static List<RuleWarning> OfIntentions(ServiceIntentionsEntry entry, RuleReview review)
    {
        List<RuleWarning> warnings = entry.Jwt is { Providers.Count: 0 } ? [EmptyJwt(PlaceOf(entry))] : [];
        var shared = new SharedGuards(Default: new(), Override: new() { Jwt = entry.Jwt?.ToFilter() });
        foreach (IntentionSource source in entry.Sources.Where(static source => source.Permissions.Count > 0))
        {
            string caller = source.Peer.Length > 0 ? $"{source.Name} in the peer {source.Peer}" : source.Name;
            List<SampledRule> rules = [];
            foreach ((int index, IntentionPermission permission) in source.Permissions.Index())
            {
                RulePlace place = PlaceOf(entry, $"Permissions[{index}] of {caller}");
                var guards = new RuleGuards
                {
                    Denies = permission.Action != Intention.Allow,
                    Jwt = permission.Jwt?.ToFilter(),
                    ExemptFrom = permission.ExemptFrom,
                };
                HttpMatch match = permission.Http ?? new HttpMatch();
                rules.Add(new SampledRule(place, match, guards, review.Budget) { MatchesReadings = guards.Denies });
                if (permission is { Action: Intention.Allow, Jwt.Providers.Count: 0 })
                {
                    warnings.Add(EmptyJwt(place));
                }
            }

            review.Add([.. rules], shared);
        }

        warnings.AddRange(review.Warnings);
        return warnings;
    }

    private sealed record Reviewed(RequestNormalization? Normalization, RuleWarning[] Warnings);
}
